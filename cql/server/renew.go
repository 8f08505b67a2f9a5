package server

import "time"

// Renew lets a request that Go has moved begin again, as if it had just arrived. The parameter "limit" replaces its Watch.Limit.
func (r *Request) Renew(limit time.Duration) {
	r.conn.watches.mu.Lock()
	defer r.conn.watches.mu.Unlock()
	r.Arrived, r.watched.watch.Limit = time.Now(), limit
	r.watched.seen.Store(r.conn.srv.now())
}
