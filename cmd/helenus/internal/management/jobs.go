package management

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// maxJobs limits how many jobs the server remembers, including the running ones. If cass-operator no longer finds a job, it starts the job
// again.
const maxJobs = 256

// job is an operation that keeps running after the HTTP request that started it has been answered.
type job struct {
	id, what string
	ended    chan struct{}
	err      error // set before ended is closed
}

func (j *job) hasEnded() bool {
	select {
	case <-j.ended:
		return true
	default:
		return false
	}
}

// jobs holds the jobs, oldest first.
type jobs struct {
	mu  sync.Mutex
	all []*job
}

// This method starts a job that runs the callback "work" in the background. The parameter "what" describes the job. If a job with the same
// description is still running, the method returns that job instead.
func (js *jobs) begin(what string, work func() error) (*job, error) {
	js.mu.Lock()
	defer js.mu.Unlock()
	if i := slices.IndexFunc(js.all, func(j *job) bool { return j.what == what && !j.hasEnded() }); i >= 0 {
		return js.all[i], nil
	}
	if len(js.all) == maxJobs {
		oldest := slices.IndexFunc(js.all, (*job).hasEnded)
		if oldest < 0 {
			return nil, errors.New("too many jobs at a time")
		}
		js.all = slices.Delete(js.all, oldest, oldest+1)
	}
	j := &job{id: rand.Text(), what: what, ended: make(chan struct{})}
	js.all = append(js.all, j)
	go func() {
		defer close(j.ended)
		j.err = work()
	}()
	return j, nil
}

// tell answers an HTTP request for the state of a job.
func (js *jobs) tell(w http.ResponseWriter, r *http.Request) error {
	js.mu.Lock()
	all := slices.Clone(js.all)
	js.mu.Unlock()
	i := slices.IndexFunc(all, func(j *job) bool { return j.id == r.URL.Query().Get("job_id") })
	if i < 0 {
		http.NotFound(w, r)
		return nil
	}
	state := map[string]string{"id": all[i].id, "status": "COMPLETED"}
	if !all[i].hasEnded() {
		state["status"] = "WAITING"
	} else if err := all[i].err; err != nil {
		state["status"], state["error"] = "ERROR", err.Error()
	}
	return answer(w, state)
}

// beginVerb runs a verb of nodetool as a job, and answers with the job's id.
func (s *Server) beginVerb(w http.ResponseWriter, verb *admin.Spec, arguments any) error {
	n, err := s.running()
	if err != nil {
		return err
	}
	j, err := s.jobs.begin(fmt.Sprintf("%s %#v", verb.Name, arguments), func() error { return n.Call(context.Background(), verb, arguments) })
	if err == nil {
		fmt.Fprint(w, j.id)
	}
	return err
}

// readTables reads the body of a call about tables. An empty body means all tables.
func readTables(r *http.Request) (a operations.CleanupArguments, err error) {
	var body struct {
		Keyspace string      `json:"keyspace_name"`
		Tables   []string    `json:"tables"`
		Jobs     json.Number `json:"jobs"`
	}
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBody)).Decode(&body); err != nil && !errors.Is(err, io.EOF) {
		return a, operations.Argument("body: %v", err)
	}
	if a.Jobs, err = strconv.Atoi(body.Jobs.String()); err != nil && body.Jobs != "" {
		return a, operations.Argument("jobs: %v", err)
	}
	a.Keyspace, a.Tables, a.Jobs = body.Keyspace, body.Tables, max(a.Jobs, 0)
	return a, nil
}

func (s *Server) cleanup(w http.ResponseWriter, r *http.Request) error {
	a, err := readTables(r)
	if err != nil {
		return err
	}
	return s.beginVerb(w, admin.CleanupVerb.Spec, a)
}

func (s *Server) flush(w http.ResponseWriter, r *http.Request) error {
	a, err := readTables(r)
	if err != nil {
		return err
	}
	return s.beginVerb(w, admin.FlushVerb.Spec, a.Names)
}

func (s *Server) rebuild(w http.ResponseWriter, r *http.Request) error {
	return s.beginVerb(w, admin.RebuildVerb.Spec, operations.RebuildOptions{DataCenter: r.URL.Query().Get("src_dc")})
}
