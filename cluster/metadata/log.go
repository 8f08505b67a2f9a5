package metadata

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Log gives offline tools access to the metadata log of a stopped node.
type Log struct {
	// Host is the node's id.
	Host schema.UUID
	// State is the result of applying all entries, including uncommitted ones.
	State *State
	// Entries are the entries after the last snapshot, oldest first.
	Entries []Entry
	disk    *disk
	// voters holds the Raft ids of the voters after the last membership change.
	voters []uint64
}

// Entry is one entry of the log.
type Entry struct {
	Index, Term uint64
	// Agreed is set if the node had recorded the entry as committed.
	Agreed bool
	// Command is nil for a membership change and for a new leader's first entry. Outcome is the command's result.
	Command *Command
	Outcome Outcome
}

// ReadLog reads a log file without changing it, because it may belong to another node. It returns nil if the node never
// joined a cluster. Only Host and State of the result may be used.
func ReadLog(fsys vfs.FS, path string, base *schema.Snapshot) (*Log, error) {
	records, err := commitlog.ReadJournal(fsys, path)
	if err != nil || len(records) == 0 {
		return nil, err
	}
	d := newDisk(fsys, path, nil)
	if err := d.loadAll(records); err != nil {
		return nil, fmt.Errorf("metadata log: %w", err)
	}
	l := &Log{Host: d.host, disk: d}
	if err := l.read(base); errors.Is(err, errNoCluster) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("metadata log: %w", err)
	}
	return l, nil
}

// errNoCluster means that the log has no state.
var errNoCluster = errors.New("the node has never been part of a cluster")

// OpenLog opens the log file at the given path. The parameter "base" is the schema that a new node starts with. The caller must have
// exclusive use of the file until Close.
func OpenLog(fsys vfs.FS, path string, folder *format.Folder, base *schema.Snapshot) (*Log, error) {
	if _, err := fsys.Stat(path); err != nil {
		return nil, fmt.Errorf("metadata log: %w", err)
	}
	d, err := openDisk(fsys, path, folder, func() schema.UUID { return schema.UUID{} })
	if err != nil {
		return nil, fmt.Errorf("metadata log: %w", err)
	}
	l := &Log{Host: d.host, disk: d}
	if err := l.read(base); err != nil {
		return nil, errors.Join(fmt.Errorf("metadata log: %w", err), d.journal.Close())
	}
	return l, nil
}

func (l *Log) read(base *schema.Snapshot) error {
	d := l.disk
	snapshot, err := d.storage.Snapshot()
	if err != nil {
		return err
	}
	b := snapshot.GetData()
	if len(b) == 0 {
		b = d.state
	}
	if len(b) == 0 {
		return errNoCluster
	}
	if l.State, err = decodeState(b, base); err != nil {
		return err
	}
	l.voters = snapshot.GetMetadata().GetConfState().GetVoters()
	agreed := max(d.hard.GetCommit(), d.aloneUntil())
	for _, e := range d.entriesAfter(d.snapshotAt()) {
		x := Entry{Index: e.GetIndex(), Term: e.GetTerm(), Agreed: e.GetIndex() <= agreed}
		switch {
		case e.GetType() == raftpb.EntryConfChangeV2:
			if err := l.follow(e.Data); err != nil {
				return fmt.Errorf("entry %d: %w", x.Index, err)
			}
		case len(e.Data) > 0:
			if x.Command, err = decodeCommand(e.Data); err != nil {
				return fmt.Errorf("entry %d: %w", x.Index, err)
			}
			l.State, x.Outcome = l.State.apply(x.Command)
		}
		l.Entries = append(l.Entries, x)
	}
	return nil
}

// follow applies a membership change to the list of voters.
func (l *Log) follow(change []byte) error {
	var cc raftpb.ConfChangeV2
	if err := proto.Unmarshal(change, &cc); err != nil {
		return err
	}
	for _, c := range cc.Changes {
		id := c.GetNodeId()
		l.voters = slices.DeleteFunc(slices.Clone(l.voters), func(v uint64) bool { return v == id })
		if c.GetType() == raftpb.ConfChangeAddNode {
			l.voters = append(l.voters, id)
		}
	}
	return nil
}

// Votes reports whether a node is a Raft voter.
func (l *Log) Votes(host schema.UUID) bool { return slices.Contains(l.voters, raftID(host)) }

// Recover restarts the log with this node as its only voter, after a majority of the voters is lost for good. All entries that this node
// has count as committed. The surviving nodes discard their logs and follow the new log. Run Recover on one node only, because two nodes
// would start two separate logs.
func (l *Log) Recover() error {
	snapshot, err := recovered(l.State, l.disk)
	if err != nil {
		return err
	}
	at := snapshot.GetMetadata()
	if err := l.disk.save(&raftpb.HardState{Term: at.Term, Commit: at.Index}, nil, snapshot); err != nil {
		return fmt.Errorf("metadata log: %w", err)
	}
	next := *l.State
	next.Generation++
	l.State, l.voters = &next, at.GetConfState().GetVoters()
	return nil
}

// This function returns the snapshot with which the next generation of the log begins. The snapshot holds the state s, and its only voter
// is the node that owns the log file d.
func recovered(s *State, d *disk) (*raftpb.Snapshot, error) {
	next := *s
	next.Generation++
	b, err := next.encode()
	return &raftpb.Snapshot{Data: b, Metadata: &raftpb.SnapshotMetadata{
		Index: new(d.last() + 1), Term: new(d.hard.GetTerm() + 1), ConfState: &raftpb.ConfState{Voters: []uint64{raftID(d.host)}},
	}}, err
}

// Close closes the file.
func (l *Log) Close() error { return l.disk.close() }
