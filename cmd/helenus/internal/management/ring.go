package management

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// endpoints lists the members of the ring. A leaving member stays in the list until its data have moved. A node that has left no longer
// knows the ring, so it answers with an empty list, which makes the operator ask the next pod.
func (s *Server) endpoints(w http.ResponseWriter, _ *http.Request) error {
	entity := []map[string]string{}
	if s.departure() == left {
		return answer(w, map[string]any{"entity": entity})
	}
	n, err := s.running()
	if err != nil {
		return err
	}
	v := n.View()
	// List the live nodes first. The operator takes the first entry that has a given address, and a dead node's old address may now belong
	// to a live node.
	for _, up := range []bool{true, false} {
		for _, x := range v.Topology.Nodes() {
			m := v.Members[x]
			if m.Up != up {
				continue
			}
			entity = append(entity, map[string]string{
				"HOST_ID": x.ID.String(), "ENDPOINT_IP": m.Shown.Internode.Addr().String(), "NATIVE_ADDRESS_AND_PORT": m.Shown.Native.String(),
				"DC": x.DC, "RACK": x.Rack, "IS_ALIVE": strconv.FormatBool(m.Up), "IS_LOCAL": strconv.FormatBool(m.Self),
				"LOAD": strconv.FormatInt(max(m.Load, 0), 10), "STATUS": gossipStatus(m.State),
			})
		}
	}
	return answer(w, map[string]any{"entity": entity})
}

// gossipStatus returns the name that Cassandra's gossip has for a state of nodetool status.
func gossipStatus(state string) string {
	if state == "JOINING" {
		return "BOOT"
	}
	return state
}

// probeCluster fails unless a quorum of replicas is up for every token range of this data center. The replication factor is taken from the
// query parameter rf_per_dc.
func (s *Server) probeCluster(_ http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	copies, err := strconv.Atoi(q.Get("rf_per_dc"))
	if level := q.Get("consistency_level"); err != nil || copies < 1 || level != "LOCAL_QUORUM" {
		return operations.Argument("expected consistency_level=LOCAL_QUORUM, and a positive rf_per_dc")
	}
	if s.departure() == left { // this node has left, so the other pods' probes decide whether the ring is healthy
		return nil
	}
	n, err := s.running()
	if err != nil {
		return err
	}
	v := n.View()
	for self, m := range v.Members {
		if !m.Self {
			continue
		}
		strategy, err := ring.ParseStrategy(map[string]string{"class": "NetworkTopologyStrategy", self.DC: strconv.Itoa(copies)})
		if err != nil {
			return err
		}
		p := ring.NewPlacement(v.Topology, strategy, self)
		for _, owned := range v.Topology.Ranges() {
			if up := sliceutil.Count(p.Replicas(owned.End), func(x *ring.Node) bool { return v.Members[x].Up }); up <= copies/2 {
				return fmt.Errorf("a range of %v has %d of %d replicas", owned.Node.Internode, up, copies)
			}
		}
	}
	return nil
}
