package stall

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// hitchAfter is how long an operation for which requests wait must have run to count as a hitch.
	hitchAfter = 600 * time.Millisecond
	// hitchGap is the longest time between two hitches of one event.
	hitchGap = 5 * time.Second
)

// hitches follows the disk operations that have failed or were slow. A hitch does not make the node sick, and its caller may retry in
// silence. But it explains a spike, so the history gets one event for each series of hitches.
type hitches struct {
	// cause describes the first hitch since the last tick, or is empty.
	cause string
	// left counts down with the ticks to the end of the series.
	left time.Duration
}

// noteError counts the error of a broken or full disk as a hitch. It leaves the file's name out, because the event needs no login.
func (w *Watch) noteError(_ vfs.Op, _ string, err error) {
	if errno, ok := errors.AsType[syscall.Errno](err); ok && (vfs.IsBroken(err) || vfs.IsFull(err)) {
		w.mu.Lock()
		w.hitches.cause = cmp.Or(w.hitches.cause, errno.Error())
		w.mu.Unlock()
		w.keepTicking()
	}
}

// noteAge takes the time for which an operation has been running.
func (h *hitches) noteAge(k kind, age time.Duration) {
	if k != otherChange && age >= hitchAfter && h.cause == "" {
		h.cause = fmt.Sprintf("%s take more than %v", limits[k].name, hitchAfter)
	}
}

// advance lets one tick pass. It returns the event that begins or ends a series, or the zero value.
func (h *hitches) advance() (e event.Event) {
	lasted := h.left > 0
	if h.left = max(h.left-tick, 0); h.cause != "" {
		h.left = hitchGap
	}
	if !lasted && h.left > 0 {
		e = event.Event{Kind: event.Sick, Subject: event.Files, Cause: h.cause, Text: "Disk operations fail or lag"}
	} else if lasted && h.left == 0 {
		e = event.Event{Kind: event.Well, Subject: event.Files, Ago: hitchGap, Text: "Disk operations no longer fail or lag"}
	}
	h.cause = ""
	return e
}
