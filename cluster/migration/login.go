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

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/vfs"
)

// loginName is the file with the secrets for the origin, in the node's folder. No snapshot or backup takes it along.
const loginName = "origin.login"

// logins keeps the secrets for the origin. It is safe for concurrent use.
type logins struct {
	fs  vfs.FS
	dir string
	// offered is what a step is about to put into the log, and used what the log names.
	offered, used atomic.Pointer[savedLogin]
}

type savedLogin struct {
	ID    schema.UUID       `json:"id"`
	Login admin.OriginLogin `json:"login"`
}

var errNoLogin = errors.New("the login for the origin is lost: give it again by helenus migrate mirror")

func (l *logins) find(id schema.UUID) (admin.OriginLogin, error) {
	var saved savedLogin
	if b, err := vfs.ReadSealed(l.fs, path.Join(l.dir, loginName), 1<<20); err != nil || json.Unmarshal(b, &saved) != nil {
		saved = savedLogin{} // another node may have it
	}
	for _, x := range []*savedLogin{l.used.Load(), l.offered.Load(), &saved} {
		if x != nil && x.ID == id {
			return x.Login, nil
		}
	}
	return admin.OriginLogin{}, errNoLogin
}

// login returns the secrets that the log names, from this node or another, and keeps them for the next start.
func (s *Service) login(ctx context.Context, id schema.UUID) (admin.OriginLogin, error) {
	l := &s.logins
	login, err := l.find(id)
	if err != nil {
		answers, _ := s.askAll(ctx, question{Ask: askLogin, ID: id}) // one answer is enough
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
		err = vfs.ReplaceFile(l.fs, path.Join(l.dir, loginName), vfs.Seal(append(b, '\n')))
	}
	if err != nil {
		s.o.Log.Warn("The login for the origin was not saved: after a restart the node must ask another for it", slog.Any("reason", err))
	}
	return login, nil
}

// DeleteLogin removes the secrets for the origin from a node's folder, also those that a crash has left half written. It is for a node that
// cannot start, because its cluster has removed it.
func DeleteLogin(fsys vfs.FS, dir string) (failed error) {
	for _, name := range []string{loginName, loginName + ".new"} {
		if err := fsys.Remove(path.Join(dir, name)); err == nil {
			failed = errors.Join(failed, fsys.SyncDir(dir))
		} else if !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// deleteLogin is DeleteLogin for this node. It also logs the error.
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

// forgetLoginOnLeaving deletes the file when this node leaves its cluster, because it will not learn of the migration's end.
func (s *Service) forgetLoginOnLeaving(ctx context.Context) {
	for !s.port.Leaves() && backoff.Sleep(ctx, restTime) == nil {
		continue
	}
	if s.port.Leaves() {
		_ = s.deleteLogin() // it is logged
	}
}

// forgetEverywhere lets all nodes delete the login, and returns a note for each node that has not confirmed it.
func (s *Service) forgetEverywhere(ctx context.Context) (notes []string) {
	answers, _ := s.askAll(ctx, question{Ask: askForget}) // each answer has its error
	for _, a := range answers {
		if a.Error != "" {
			notes = append(notes, fmt.Sprintf("Node %s may still have the origin's login (%s). It deletes the file %s when it runs. If it never will, delete that file.",
				a.Node.Address, a.Error, loginName))
		}
	}
	return notes
}
