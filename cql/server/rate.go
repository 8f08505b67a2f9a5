package server

import (
	"fmt"

	"github.com/helenusdb/helenus/cql"
)

// pace applies RequestsPerSecond. It delays r, or rejects it if the client has set THROW_ON_OVERLOAD. It returns false
// if r must not be handled.
func (c *Conn) pace(r *Request) bool {
	if c.srv.rate.Allow() {
		return true
	}
	text := fmt.Sprintf("Request breached global limit of %d requests/second", c.srv.limits.RequestsPerSecond)
	if c.throw {
		r.Error(&cql.Error{Code: cql.CodeOverloaded, Message: text + ". Server is currently in an overloaded state and cannot accept more requests."})
		r.out = nil
		r.recycle()
		return false
	}
	c.waiting.Store(true)
	defer c.waiting.Store(false)
	if !c.flush() || c.srv.rate.Wait(c.ctx) != nil {
		return false
	}
	r.AddWarning(text + " and triggered backpressure.")
	return true
}
