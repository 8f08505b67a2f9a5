package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/storage/cdc"
)

// Capturer is the interface through which change data capture uses a node.
type Capturer interface {
	// Changes returns the node's log of captured changes, or an error if the node has no such log.
	Changes() (*cdc.Log, error)
}

// These are the admin operations (verbs) that call the methods of the interface Capturer.
var (
	CDCStatusVerb  = query("cdcstatus", harmless, cdcStatus)
	CDCReleaseVerb = query("cdcrelease", 0, cdcRelease)
)

// CDCStatus is the answer to cdcstatus. The node stores the changes whose positions lie in the interval (Released, Last].
type CDCStatus struct {
	Released uint64 `json:"released"`
	Last     uint64 `json:"last"`
	Used     int64  `json:"used_bytes"`
	Space    int64  `json:"total_bytes"`
}

// Position holds the arguments of cdcrelease.
type Position struct {
	Position uint64 `json:"position"`
}

func cdcStatus(_ context.Context, n Capturer, _ Nothing) (CDCStatus, error) {
	log, err := n.Changes()
	if err != nil {
		return CDCStatus{}, err
	}
	return CDCStatus(log.Status()), nil
}

func cdcRelease(_ context.Context, n Capturer, a Position) (Nothing, error) {
	log, err := n.Changes()
	if err == nil {
		err = log.Release(a.Position)
	}
	if errors.Is(err, cdc.ErrAhead) {
		err = operations.Argument("%v", err)
	}
	return Nothing{}, err
}

// maxConsumers limits the number of concurrent change streams, so that most of the endpoint's request slots stay free for nodetool.
const maxConsumers = maxRequests / 4

// sendChanges streams changes as lines of JSON.
func sendChanges(s *Server, w http.ResponseWriter, r *http.Request) error {
	after, badAfter := strconv.ParseUint(cmp.Or(r.FormValue("after"), "0"), 10, 64)
	follow, badFollow := strconv.ParseBool(cmp.Or(r.FormValue("follow"), "false"))
	if badAfter != nil || badFollow != nil {
		return operations.Argument("after is a position, and follow is true or false")
	}
	log, err := mustPart[Capturer](s.node).Changes()
	if err != nil {
		return err
	}
	defer s.consumers.Add(-1)
	if s.consumers.Add(1) > maxConsumers {
		s.refuse(w, http.StatusServiceUnavailable, &operations.Error{Kind: operations.KindFailed, Message: "too many consumers at a time"})
		return nil
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	switch begun, err := s.streamChanges(r.Context(), w, log.Cursor(after), follow); {
	case err != nil && begun:
		// Abort the connection, because a normal end would look like the end of the changes. The consumer gets the error with its next
		// request.
		panic(http.ErrAbortHandler)
	case errors.Is(err, cdc.ErrGone):
		s.refuse(w, http.StatusGone, &operations.Error{Kind: operations.KindRefused, Message: err.Error()})
		return nil
	case errors.Is(err, cdc.ErrAhead):
		return operations.Argument("%v", err)
	default:
		return err
	}
}

func (s *Server) streamChanges(ctx context.Context, w http.ResponseWriter, c *cdc.Cursor, follow bool) (begun bool, err error) {
	control := http.NewResponseController(w)
	for {
		more, err := c.Read(func(position uint64, body []byte) error {
			begun = true
			late := control.SetWriteDeadline(time.Now().Add(stallTime))
			_, err := fmt.Fprintf(w, "{\"position\":%d,\"changes\":%s}\n", position, body)
			return cmp.Or(err, late, s.closing.Err())
		})
		if begun = begun || err == nil; begun {
			err = cmp.Or(err, control.Flush())
		}
		if err != nil || !follow {
			return begun, err
		}
		select {
		case <-more:
		case <-ctx.Done():
			return true, nil
		case <-s.closing.Done():
			return true, nil
		}
	}
}
