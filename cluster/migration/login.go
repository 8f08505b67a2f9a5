package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// logins keeps the credentials for the origin. It is safe for concurrent use.
type logins struct {
	fs  vfs.FS
	dir string
	// The metadata log refers to credentials by their id. The field "used" holds the credentials that are in force. The field "offered"
	// holds new credentials from an operator's command, which is about to put their id into the log.
	offered, used atomic.Pointer[savedLogin]
}

type savedLogin struct {
	ID    schema.UUID            `json:"id"`
	Login operations.OriginLogin `json:"login"`
}

var errNoLogin = errors.New("the login for the origin is lost: give it again by helenus migrate mirror")

func (l *logins) find(id schema.UUID) (operations.OriginLogin, error) {
	var saved savedLogin
	if smallfile.OriginLogin.LoadJSON(l.fs, l.dir, &saved) != nil {
		// The file is missing or damaged. Another node may still have the login.
		saved = savedLogin{}
	}
	for _, x := range []*savedLogin{l.used.Load(), l.offered.Load(), &saved} {
		if x != nil && x.ID == id {
			return x.Login, nil
		}
	}
	return operations.OriginLogin{}, errNoLogin
}

// This method returns the origin's credentials with the given id. If this node does not have the credentials, it asks the other nodes. It
// saves the credentials in a file for the next start.
func (s *Service) login(ctx context.Context, id schema.UUID) (operations.OriginLogin, error) {
	l := &s.logins
	login, err := l.find(id)
	if err != nil {
		// The error is ignored, because one successful answer is enough.
		answers, _ := s.askAll(ctx, question{Ask: askLogin, ID: id})
		i := slices.IndexFunc(answers, func(a answer) bool { return a.Error == "" })
		if i < 0 {
			return login, err
		}
		login = answers[i].Login
	}
	saved := &savedLogin{id, login}
	if old := l.used.Swap(saved); l.dir == "" || old != nil && old.ID == id || s.port.Leaves() {
		return login, nil
	}
	b, err := json.Marshal(saved)
	if err == nil {
		err = smallfile.OriginLogin.Save(l.fs, l.dir, append(b, '\n'))
	}
	if err != nil {
		s.o.Log.Warn("The login for the origin was not saved: after a restart the node must ask another for it", slog.Any("reason", err))
	}
	return login, nil
}

// DeleteLogin removes the origin's credentials from a node's folder, including a half-written file that a crash has left. It is exported
// for a node that was removed from its cluster. Such a node cannot start, but must still be able to delete the credentials.
func DeleteLogin(fsys vfs.FS, dir string) (failed error) {
	for _, name := range []string{smallfile.OriginLogin.Name, smallfile.OriginLogin.Name + ".new"} {
		if err := fsys.Remove(path.Join(dir, name)); err == nil {
			failed = errors.Join(failed, fsys.SyncDir(dir))
		} else if !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// deleteLogin removes the origin's credentials from this node's folder. It logs an error as well as returning it.
func (s *Service) deleteLogin() error {
	if s.logins.dir == "" {
		return nil
	}
	err := DeleteLogin(s.logins.fs, s.logins.dir)
	if err != nil {
		s.o.Log.Warn("The login for the origin was not deleted", slog.Any("reason", err))
	}
	return err
}

func (s *Service) forgetLogin() error {
	s.logins.used.Store(nil)
	s.logins.offered.Store(nil)
	return s.deleteLogin()
}

// forgetLoginOnLeaving deletes the file with the origin's credentials when this node leaves its cluster. A node that has left would never
// learn that the migration has ended, and so would keep the file.
func (s *Service) forgetLoginOnLeaving(ctx context.Context) {
	for !s.port.Leaves() && backoff.Sleep(ctx, restTime) == nil {
		continue
	}
	if s.port.Leaves() {
		// deleteLogin logs its own error.
		_ = s.deleteLogin()
	}
}

// forgetEverywhere asks all nodes to delete the origin's credentials, and returns a note for each node that has not confirmed the
// deletion.
func (s *Service) forgetEverywhere(ctx context.Context) (notes []string) {
	// The error is ignored, because each answer carries its own error.
	answers, _ := s.askAll(ctx, question{Ask: askForget})
	for _, a := range answers {
		if a.Error != "" {
			notes = append(notes, fmt.Sprintf("Node %s may still have the origin's login (%s). It deletes the file %s when it runs. If it never will, delete that file.",
				a.Node.Address, a.Error, smallfile.OriginLogin.Name))
		}
	}
	return notes
}
