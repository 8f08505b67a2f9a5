package metadata

import (
	"encoding/json"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Saved holds a node's identity and metadata in the form in which a data snapshot stores them.
//
// A member of a cluster saves its state, but neither its log entries nor its vote. The snapshots of different nodes are taken at different
// moments. If the nodes restored their logs, they could elect a leader that lacks a committed entry. Instead, a restored member gets the
// log from the other members. If no member has a log, the member with the newest state starts a new log.
type Saved struct {
	// Log is what ReadLog would return for the file.
	Log *Log `json:"-"`

	Version format.Version `json:"version"`
	// Records holds the records of the log's file.
	Records [][]byte `json:"records"`
	// Position says where in the commit log the snapshot was taken. It is nil if the snapshot was not flushed, or is from an older version.
	Position *archive.Position `json:"position,omitempty"`
	// Logins is the result of Admission.Protections. It is nil if the snapshot is from version 0.4.0 or earlier.
	Logins map[string]string `json:"logins,omitzero"`
}

// Save returns an encoded Saved record for a running node. It takes the path of the node's log file, and the node's state s. The
// Admission may be nil.
func Save(fsys vfs.FS, path string, folder *format.Folder, host schema.UUID, s *State, at *archive.Position, a Admission) ([]byte, error) {
	state, err := s.encode()
	if err != nil {
		return nil, err
	}
	x := Saved{Position: at, Records: [][]byte{(&disk{host: host}).identity(), append([]byte{recordState}, state...)}}
	if a != nil {
		x.Logins = a.Protections()
	}
	// A single node saves its whole log, because it has no peer to get a log from.
	if len(s.Topology.Nodes()) == 1 {
		if x.Records, err = commitlog.ReadJournal(fsys, path); err != nil {
			return nil, err
		}
	}
	x.Version = max(folder.Version(), versionOf(nil, &raftpb.Snapshot{Data: state}))
	return json.Marshal(&x)
}

// DecodeSaved decodes the bytes that Save returned. The parameter "base" is the schema that a new node starts with, and "name" identifies
// the source of the bytes in error messages.
func DecodeSaved(name string, b []byte, base *schema.Snapshot) (*Saved, error) {
	x := new(Saved)
	if err := json.Unmarshal(b, x); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if err := format.Check(name, x.Version); err != nil {
		return nil, err
	}
	d := newDisk(nil, name, nil)
	if err := d.loadAll(x.Records); err != nil {
		return nil, err
	}
	x.Log = &Log{Host: d.host, disk: d}
	if err := x.Log.read(base); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return x, nil
}

// PutBack atomically replaces the log of a stopped node.
func (x *Saved) PutBack(fsys vfs.FS, path string, folder *format.Folder) error {
	if err := folder.StepUp(x.Version); err != nil {
		return err
	}
	j, err := commitlog.ReplaceJournal(fsys, path, folder.Version(), x.Records)
	if err != nil {
		return err
	}
	return j.Close()
}
