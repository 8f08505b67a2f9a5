package transfer

import (
	"context"
	"errors"
)

// Fill replaces the files of an attempt that has begun by those which the callback writes into the attempt's empty folder. After an
// error, the attempt must begin again.
func (s *Staging) Fill(ctx context.Context, write func(dir string) error) error {
	return s.inTurn(ctx, func() error {
		fsys := s.service.root.FS
		if !s.has(s.dir) {
			return ErrDiscarded
		}
		if err := removeReceived(fsys, s.dir); err != nil {
			return err
		}
		if err := errors.Join(fsys.MkdirAll(s.dir), write(s.dir)); err != nil {
			return errors.Join(err, removeReceived(fsys, s.dir))
		}
		return nil
	})
}
