package undo

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Era describes a table on one node while its definition and its Share stayed the same.
type Era struct {
	ID schema.UUID `json:"id"`
	// Definition is an encoded schema.PutTable, which was valid at the epoch Epoch.
	Definition []byte `json:"definition"`
	Epoch      uint64 `json:"epoch"`
	// Share is nil if the node served no rows of the table.
	Share *Share `json:"share"`
	// Periods are the times for which the node can make a copy.
	Periods []Period `json:"periods"`
}

// Period is the time from From up to just before Until, in Unix microseconds.
type Period struct {
	From  int64 `json:"from"`
	Until int64 `json:"until"`
}

// Contains reports whether a time lies in the period.
func (p Period) Contains(t time.Time) bool { return p.From <= t.UnixMicro() && t.UnixMicro() < p.Until }

// moment is a table at one mark, and the period for which that mark stands.
type moment struct {
	Period
	base     *base
	sequence uint64
	share    *Share
}

// Eras returns the past of the tables that have had a name. It leaves out the times at which the node was not running or was stalled,
// those that its clock has shown twice, and those whose files are missing.
func (k *Keeper) Eras(keyspace, name string) (eras []Era, err error) {
	whole := map[*base]bool{}
	err = k.eachMoment(keyspace, name, func(m moment) {
		if _, checked := whole[m.base]; !checked {
			whole[m.base] = k.hasSSTables(m.base)
		}
		if !whole[m.base] || !k.hasRecords(m.base.From, m.sequence) {
			return
		}
		if n := len(eras); n == 0 || !eras[n-1].has(m) {
			eras = append(eras, Era{ID: m.base.ID, Definition: m.base.Definition, Epoch: m.base.Epoch, Share: m.share})
		}
		e := &eras[len(eras)-1]
		if n := len(e.Periods); n > 0 && e.Periods[n-1].Until == m.From {
			e.Periods[n-1].Until = m.Until
		} else {
			e.Periods = append(e.Periods, m.Period)
		}
	})
	return eras, err
}

func (e *Era) has(m moment) bool {
	return e.ID == m.base.ID && bytes.Equal(e.Definition, m.base.Definition) && (e.Share == m.share || reflect.DeepEqual(e.Share, m.share))
}

// eachMoment calls f for each period up to now in which a table of the given name has existed. A damaged chapter is left out.
func (k *Keeper) eachMoment(keyspace, name string, f func(moment)) error {
	k.Mark()
	if err := k.save(0); err != nil {
		return err
	}
	now := k.opts.Now().UnixMicro()
	k.mu.Lock()
	numbers, spans := make([]uint64, len(k.chapters)), make([]Period, len(k.chapters))
	for i, c := range k.chapters {
		numbers[i], spans[i] = c.number, Period{c.from, c.until}
	}
	k.mu.Unlock()
	for i, number := range numbers {
		records, err := k.read(number)
		if !errors.Is(err, fs.ErrNotExist) { // Trim may just have deleted the chapter
			k.report(err)
		}
		end := now + 1
		if i+1 < len(spans) && spans[i+1].From >= spans[i].Until {
			end = min(end, spans[i+1].From)
		}
		others := slices.Delete(slices.Clone(spans), i, i+1)
		momentsOf(records, keyspace, name, func(m moment) {
			for _, m.Period = range without(Period{m.From, min(m.Until, end)}, others) {
				f(m)
			}
		})
	}
	return nil
}

// momentsOf calls f for each mark of a chapter at which a table of the given name has existed.
func momentsOf(records []record, keyspace, name string, f func(moment)) {
	var m moment
	shares, key := map[string]*Share{}, keyspace+"."+name
	end := func(until int64) {
		m.Until = until
		if m.base != nil {
			f(m)
		}
	}
	for _, r := range records {
		for _, next := range r.Marks {
			end(min(next.At, cmp.Or(next.Stalled, next.At)+Slack.Microseconds()))
			if m.base != nil && slices.Contains(next.Dropped, m.base.ID) {
				m.base = nil
			}
			if i := slices.IndexFunc(next.Bases, func(b *base) bool { return b.Keyspace == keyspace && b.Table == name }); i >= 0 {
				m.base = next.Bases[i]
			}
			maps.Copy(shares, next.Shares)
			m.From, m.sequence, m.share = next.At, next.Sequence, shareOf(shares, key)
		}
	}
	if n := len(records); n > 0 {
		end(records[n-1].Until + Slack.Microseconds())
	}
}

// shareOf returns the Share for a key of Options.Shares, or else that of its keyspace.
func shareOf(shares map[string]*Share, key string) *Share {
	keyspace, _, _ := strings.Cut(key, ".")
	return cmp.Or(shares[key], shares[keyspace])
}

// without returns the parts of a period that lie in none of the others.
func without(p Period, others []Period) []Period {
	if p.From >= p.Until {
		return nil
	}
	for i, o := range others {
		if o.From < o.Until && o.From < p.Until && p.From < o.Until {
			return append(without(Period{p.From, o.From}, others[i+1:]), without(Period{o.Until, p.Until}, others[i+1:])...)
		}
	}
	return []Period{p}
}

// hasSSTables reports whether the SSTables of a base are still live, or kept. It looks at the live ones first, because they may be kept meanwhile.
func (k *Keeper) hasSSTables(b *base) bool {
	dir := b.dir(k.host.Root.Dir)
	return !slices.ContainsFunc(b.SSTables, func(f file) bool {
		data := f.File(sstable.CompData)
		return !vfs.Exists(k.fs, path.Join(dir, data)) && !vfs.Exists(k.fs, path.Join(dir, folder.UndoDir, data))
	})
}

// hasRecords reports whether the log and the kept segments together have the records from "first" to "last".
func (k *Keeper) hasRecords(first, last uint64) bool {
	last = min(last, k.host.Log.Oldest()-1)
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := k.segmentAtLocked(first); i < len(k.segments) && first <= last && k.segments[i].first <= first; i++ {
		first = k.segments[i].last + 1
	}
	return first > last
}

// segmentAtLocked returns the position of the first kept segment that does not end before a record.
func (k *Keeper) segmentAtLocked(sequence uint64) int {
	i, _ := slices.BinarySearchFunc(k.segments, sequence, func(s segment, sequence uint64) int { return cmp.Compare(s.last, sequence) })
	return i
}
