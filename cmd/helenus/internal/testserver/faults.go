package testserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/localring"
	"github.com/helenusdb/helenus/internal/backoff"
)

// reunionWait is how long a revival waits for the nodes to see each other as up.
const reunionWait = 5 * time.Second

// delays holds the requests that take a delay after the node's index.
var delays = map[string]func(*localring.Node, time.Duration){
	"slow": (*localring.Node).Slow, "slow-link": (*localring.Node).SlowLink, "slow-disk": (*localring.Node).SlowDisk,
}

// changeNode carries out a request that makes one node fail or recover.
func (s *server) changeNode(ctx context.Context, verb string, args []string) error {
	setDelay := delays[verb]
	switch {
	case setDelay == nil && !slices.Contains([]string{"kill", "revive", "cut-off", "heal"}, verb):
		return fmt.Errorf("unknown request %q", verb)
	case s.db == nil:
		return errors.New("the database is not started")
	case setDelay == nil && len(args) != 1:
		return fmt.Errorf("%s takes the index of a node", verb)
	case setDelay != nil && len(args) != 2:
		return fmt.Errorf("%s takes the index of a node and a delay", verb)
	}
	nodes := s.db.ring.Nodes
	index, err := strconv.Atoi(args[0])
	if err != nil || index < 0 || index >= len(nodes) {
		return fmt.Errorf("the nodes have the indexes 0 to %d, not %q", len(nodes)-1, args[0])
	}
	switch node := nodes[index]; {
	case verb == "kill":
		return node.Kill()
	case verb == "revive":
		return s.db.revive(ctx, node)
	case verb == "heal":
		node.Heal()
	case !node.Runs():
		return fmt.Errorf("the node with index %d is killed: revive it first", index)
	case verb == "cut-off":
		node.CutOff()
	default:
		delay, err := time.ParseDuration(args[1])
		if err != nil || delay < 0 {
			return fmt.Errorf("expected a delay of zero or more, such as 500ms, not %q", args[1])
		}
		setDelay(node, delay)
	}
	return nil
}

// revive starts a killed node, and waits until it and the other nodes see each other as up, so that the test's next statement can use all
// replicas. It is no error if that wait runs out, because the test may have made another node too slow to answer.
func (db *database) revive(ctx context.Context, node *localring.Node) error {
	starting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := node.Start(starting); err != nil {
		return err
	}
	isApart := func(other *localring.Node) bool {
		if other == node || !other.Runs() || other.IsCutOff() {
			return false
		}
		return !slices.Contains(db.ring.Reached(node), other) || !slices.Contains(db.ring.Reached(other), node)
	}
	for deadline := time.Now().Add(reunionWait); slices.ContainsFunc(db.ring.Nodes, isApart) && time.Now().Before(deadline); {
		if err := backoff.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}
