package management

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Once the decommission call has succeeded, cass-operator keeps asking for the list of endpoints. It deletes the node's volume as soon as
// the node is missing from that list. The operator treats a failed request as an empty list, and no node can guarantee that such requests
// succeed. Two rules keep the data safe.
//
// First, the decommission call succeeds only when the node has left the ring. Until then the call fails, and the operator repeats it.
//
// Second, the pod stays ready while the node leaves and afterwards, because the operator sends the decommission call only to ready pods.

// leaveWait is how long a decommission call waits for the node to leave. It is shorter than the operator's timeout of one minute.
const leaveWait = 50 * time.Second

// departure says how far the node has come in leaving the ring on the operator's order.
type departure int

const (
	staying departure = iota
	leaving
	left
)

func (s *Server) departure() departure {
	s.mu.Lock()
	n, asked, gone := s.node, s.leaving, s.gone
	s.mu.Unlock()
	if gone {
		return left
	}
	if n == nil || !asked {
		return staying
	}
	return map[string]departure{"LEAVING": leaving, "DECOMMISSIONED": left}[n.View().Mode]
}

// Removed records that the node cannot start because it is no longer a member of the ring. It reports whether the operator had asked the
// node to leave. In that case the process must keep running until the operator has learned that the node has left.
func (s *Server) Removed() (asked bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.gone = s.leaving
	return s.gone
}

// markLeaving durably records the order to leave.
func (s *Server) markLeaving() error {
	if err := cmp.Or(os.WriteFile(s.opts.LeaveMark, nil, 0o600), vfs.OS{}.SyncDir(filepath.ToSlash(filepath.Dir(s.opts.LeaveMark)))); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leaving = true
	return nil
}

func (s *Server) decommission(w http.ResponseWriter, r *http.Request) error {
	force, err := truth(r, "force")
	if err != nil {
		return err
	}
	j, err := s.jobs.begin("decommission", func() error {
		n, err := s.running()
		if err == nil {
			err = s.markLeaving()
		}
		if s.departure() == left {
			return nil
		}
		if err != nil {
			return err
		}
		return n.Call(context.Background(), admin.DecommissionVerb.Spec, admin.DecommissionArguments{Force: force})
	})
	if err != nil {
		return err
	}
	select {
	case <-j.ended:
		if j.err == nil {
			fmt.Fprint(w, j.id)
		}
		return j.err
	case <-time.After(leaveWait):
	case <-r.Context().Done():
	}
	return errors.New("the node is still handing over its data: call again")
}
