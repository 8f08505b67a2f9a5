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
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Once the decommission call has succeeded, cass-operator keeps asking for the list of endpoints. It deletes the node's volume as soon as
// the node is missing from that list. The operator treats a failed request as an empty list, and no node can guarantee that such requests
// succeed. Two rules keep the data safe.
//
// First, the decommission call succeeds only when the node has handed over its rows and left the ring. Until then the call fails, and the
// operator repeats it. A removal or a replacement also takes the node out of the ring, but leaves its rows on the volume.
//
// Second, the pod stays ready while the node leaves and afterwards, because the operator sends the decommission call only to ready pods.

// leaveWait is how long a decommission call waits for the node to leave. It is shorter than the operator's timeout of one minute.
const leaveWait = 50 * time.Second

// handOverLook is how often a decommission checks whether the new owners have the node's rows.
const handOverLook = 50 * time.Millisecond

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

// createMark durably creates an empty file.
func createMark(name string) error {
	return cmp.Or(os.WriteFile(name, nil, 0o600), vfs.OS{}.SyncDir(filepath.ToSlash(filepath.Dir(name))))
}

// handedOver reports whether the new owners have the node's rows. It records that fact on the volume, because a node that has left cannot
// start again to confirm it.
func (s *Server) handedOver() bool {
	if _, err := os.Stat(s.opts.HandOverMark); err == nil {
		return true
	}
	if n, _ := s.running(); n == nil || !n.View().StreamedOut {
		return false
	}
	_ = createMark(s.opts.HandOverMark) // without the file, a restarted pod keeps its volume and says why
	return true
}

// leave decommissions the node, unless it is out of the ring already.
func (s *Server) leave(force bool) error {
	n, err := s.running()
	if err == nil {
		err = s.markLeaving()
	}
	if s.departure() == left {
		if s.handedOver() {
			return nil
		}
		return fmt.Errorf("this node is out of the ring, but may not have handed over its rows. %s. Then create the file %s, "+
			"and the operator will delete the volume",
			metadata.LoadAdvice(filepath.Dir(s.opts.HandOverMark)), s.opts.HandOverMark)
	}
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() {
		ended <- n.Call(context.Background(), admin.DecommissionVerb.Spec, admin.DecommissionArguments{Force: force})
	}()
	// Once the rows are handed over, the other nodes finish the decommission even if this pod is killed.
	for !s.handedOver() && len(ended) == 0 {
		time.Sleep(handOverLook)
	}
	return <-ended
}

// markLeaving durably records the order to leave.
func (s *Server) markLeaving() error {
	if err := createMark(s.opts.LeaveMark); err != nil {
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
	j, err := s.jobs.begin("decommission", func() error { return s.leave(force) })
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
