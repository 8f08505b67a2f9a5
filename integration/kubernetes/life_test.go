//go:build kubernetes && linux

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
)

// ring is the pods whose names are a prefix and a number, under a load of writes at QUORUM.
type ring struct {
	*kubelet
	prefix string
	login  client.Options
	// The load owns acknowledged, failed and the last key until ended is closed.
	acknowledged []int
	failed, key  int
	stopLoad     func()
	ended        chan struct{}
}

const schema = "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};\nCREATE TABLE shop.t (k int PRIMARY KEY, v int);\n"

// dial connects to one of the pods that are ready.
func (r *ring) dial() (*client.Conn, error) {
	ready := slices.DeleteFunc(r.listed(r.prefix), func(p podObject) bool { return !p.ready() })
	if len(ready) == 0 {
		return nil, errors.New("no pod is ready")
	}
	o := r.login
	o.Timeout = 15 * time.Second
	return client.Dial(context.Background(), ready[rand.N(len(ready))].Status.PodIP+":9042", o)
}

func atQuorum(c *client.Conn, text string) (client.Result, error) {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
	return c.Do(wire.OpQuery, q.Append(nil, c.Version()))
}

// query runs a statement until it succeeds.
func (r *ring) query(text string) (res client.Result) {
	r.t.Helper()
	await(r.t, text, func() error {
		c, err := r.dial()
		if err == nil {
			defer c.Close()
			res, err = atQuorum(c, text)
		}
		return err
	})
	return res
}

// startLoad writes each key once, a few at each pod in turn.
func (r *ring) startLoad() {
	var ctx context.Context
	ctx, r.stopLoad = context.WithCancel(r.t.Context())
	r.ended = make(chan struct{})
	go func() {
		defer close(r.ended)
		for backoff.Sleep(ctx, 100*time.Millisecond) == nil {
			c, err := r.dial()
			for i := 0; i < 20 && err == nil && backoff.Sleep(ctx, 10*time.Millisecond) == nil; i++ {
				r.key++
				if _, err = atQuorum(c, fmt.Sprintf("INSERT INTO shop.t (k, v) VALUES (%d, -%[1]d)", r.key)); err == nil {
					r.acknowledged = append(r.acknowledged, r.key)
				}
			}
			if err != nil {
				r.failed++
			}
			if c != nil {
				c.Close()
			}
		}
	}()
}

// endLoad stops the load, and checks that each acknowledged write is there.
func (r *ring) endLoad() {
	r.t.Helper()
	r.stopLoad()
	<-r.ended
	r.t.Logf("%d writes were acknowledged, and %d writes or connections failed", len(r.acknowledged), r.failed)
	if len(r.acknowledged) < 10*r.failed || len(r.acknowledged) == 0 {
		r.t.Error("the ring has served too little")
	}
	r.holds(r.acknowledged)
}

func (r *ring) holds(keys []int) {
	r.t.Helper()
	rows := map[int]int{}
	for _, row := range r.query("SELECT k, v FROM shop.t").Rows {
		rows[int(types.Int32(row[0]))] = int(types.Int32(row[1]))
	}
	if lost := slices.DeleteFunc(slices.Clone(keys), func(k int) bool { return rows[k] == -k }); len(lost) > 0 {
		r.t.Fatalf("%d of %d acknowledged writes are lost, the first is %d", len(lost), len(keys), lost[0])
	}
}

// whole waits until there are size pods, all ready, and each sees just these as up and normal. It returns the host ids.
func (r *ring) whole(stage string, size int) (hosts []string) {
	r.t.Helper()
	began := time.Now()
	await(r.t, stage, func() error {
		pods := r.listed(r.prefix)
		if len(pods) != size || slices.ContainsFunc(pods, func(p podObject) bool { return !p.ready() }) {
			return fmt.Errorf("there are %d pods, or one is not ready", len(pods))
		}
		hosts = nil
		for _, p := range pods {
			out, err := r.exec(p.Metadata.Name, "nodetool status; nodetool info")
			if err != nil || strings.Count(out, "\nUN ") != size || strings.Count(out, " 10.244.0.") != size {
				return errors.Join(err, errors.New(p.Metadata.Name+" says:\n"+out))
			}
			_, id, _ := strings.Cut(out, "\nID ")
			hosts = append(hosts, strings.Fields(id)[1])
		}
		return nil
	})
	r.t.Logf("%s: %d nodes after %.0f s", stage, size, time.Since(began).Seconds())
	return hosts
}

// same fails unless the pods have the host ids that they had, but for those with the given numbers.
func (r *ring) same(before, after []string, changed ...int) {
	r.t.Helper()
	for i := range min(len(before), len(after)) {
		if (before[i] != after[i]) != slices.Contains(changed, i) {
			r.t.Fatalf("pod %d was %s, and is %s", i, before[i], after[i])
		}
	}
}

// replicate gives the keyspaces three replicas, and waits until these have their rows.
func (r *ring) replicate(keyspaces ...string) {
	r.t.Helper()
	for _, name := range keyspaces {
		r.query("ALTER KEYSPACE " + name + " WITH replication = {'class': 'NetworkTopologyStrategy', 'replication_factor': 3}")
	}
	_, err := r.exec(r.prefix+"0", "nodetool cleanup")
	check(r.t, err)
}

// updated waits until all pods of a StatefulSet have its newest template.
func (r *ring) updated() {
	r.t.Helper()
	r.run("kubectl rollout status --timeout 5m statefulset/" + strings.TrimSuffix(r.prefix, "-"))
}

// startBucket serves an empty bucket to the pods, and puts its keys into the Secret s3. It returns the endpoint.
func startBucket(t *testing.T, k *kubelet) string {
	backend := s3mem.New()
	check(t, backend.CreateBucket("bucket"))
	l, err := net.Listen("tcp", gateway+":0")
	check(t, err)
	s := httptest.NewUnstartedServer(gofakes3.New(backend).Server())
	s.Listener.Close()
	s.Listener = l
	s.Start()
	t.Cleanup(s.Close)
	k.run("kubectl create secret generic s3 --from-literal AWS_ACCESS_KEY_ID=id --from-literal AWS_SECRET_ACCESS_KEY=key")
	return s.URL
}
