package compaction

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// This type writes the SSTables of a task. It begins a new SSTable where the task demands one, but never within a partition. It is not
// safe for concurrent use. Source: org.apache.cassandra.db.compaction.writers.
type output struct {
	fs    vfs.FS
	store Store
	task  *Task
	opts  sstable.WriterOptions
	// needs says which features of the SSTable format the data of the inputs require.
	needs sstable.Needs

	w    *sstable.Writer
	desc sstable.Descriptor
	done []written
	// unrepaired takes the partitions that an anticompaction does not mark. It is nil for other tasks.
	unrepaired *output

	// finished is the size of the SSTables in "done" with their partition indexes, in bytes.
	finished int64

	level   int
	onLevel int64 // bytes written to the current level
	sizes   int   // how many entries of task.Sizes are used up
	bounds  int   // how many tokens of task.Bounds have been passed
}

// This type describes a finished SSTable, and holds the size of the SSTable's data on disk.
type written struct {
	Output
	size int64
}

// If a task has at most exactKeys keys, its writer keeps the hashes of all keys in memory. The writer can then size the Bloom filter at
// the end, when it knows the exact number of keys. That costs time, so the limit is fewKeys if the number can be estimated well.
const exactKeys, fewKeys = 512 << 10, 16 << 10

// newOutput returns the output of a task with at least one input.
func newOutput(fs vfs.FS, s Store, t *Task, inputs []Live, base sstable.WriterOptions) *output {
	o := &output{fs: fs, store: s, task: t, opts: base, level: t.Level}
	o.opts.Table = inputs[0].Projection.Table()
	o.opts.Partitioner, o.opts.RepairedAt = inputs[0].Reader.Statistics().Partitioner, inputs[0].RepairedAt
	readers := sliceutil.Map(inputs, func(in Live) *sstable.Reader { return in.Reader })
	o.opts.Encoding = sstable.EncodingOf(readers)
	o.opts.Static, o.opts.Regular = columnsOf(o.opts.Table, inputs)
	o.opts.Uncached = !sstable.WorthCaching(readers)
	var keys, size int64
	// keepsKeys is true if every key of the inputs goes to one output.
	keepsKeys := len(t.Bounds)+len(t.Sizes)+len(t.Ranges) == 0 && t.half == nil && t.discarded == nil && t.Provide == ProvideNone
	for _, in := range inputs {
		keepsKeys = keepsKeys && !in.Reader.HasTombstones()
		o.opts.RepairedAt = min(o.opts.RepairedAt, in.RepairedAt)
		o.needs = o.needs.With(in.Reader.Needs())
		keys += in.Keys
		size += in.Size
	}
	exact := int64(exactKeys)
	if keepsKeys && (t.MaxSize == 0 || size <= t.MaxSize) {
		exact = fewKeys
	}
	if keys > exact && len(inputs) > 1 {
		keys = sstable.DistinctKeys(readers)
	}
	if parts := int64(len(t.Bounds) + 1); t.MaxSize == 0 && parts > 1 {
		keys = keys/parts + 1
	}
	if t.MaxSize > 0 && size > t.MaxSize {
		keys = int64(float64(keys)*float64(t.MaxSize)/float64(size)) + 1
	}
	if keys > exact {
		o.opts.ExpectedKeys = keys
	}
	if t.RepairedAt != 0 {
		rest := *o
		o.unrepaired, o.opts.RepairedAt = &rest, t.RepairedAt
	}
	return o
}

// columnsOf returns the columns of t that occur in any input, because listing fewer columns makes rows shorter. The
// slices are never nil.
func columnsOf(t *schema.Table, inputs []Live) (static, regular []*schema.Column) {
	has := map[string]bool{}
	for _, in := range inputs {
		h := &in.Reader.Statistics().Header
		for _, c := range h.Static {
			has[c.Name] = true
		}
		for _, c := range h.Regular {
			has[c.Name] = true
		}
	}
	pick := func(columns []*schema.Column) []*schema.Column {
		out := []*schema.Column{}
		for _, c := range columns {
			if has[c.Name] {
				out = append(out, c)
			}
		}
		return out
	}
	return pick(t.Static), pick(t.Regular)
}

// of returns the output that takes a partition, or nil if the task drops it.
func (o *output) of(p *row.Partition) *output {
	if len(o.task.Ranges) > 0 && !slices.ContainsFunc(o.task.Ranges, func(r token.Range) bool { return r.Contains(p.Token) }) {
		return o.unrepaired
	}
	return o
}

// append writes a partition, and starts a new SSTable before it if necessary.
func (o *output) append(p *row.Partition) error {
	crossed := false
	for o.crosses(p) {
		o.bounds++
		crossed = true
	}
	if o.w != nil && o.w.Keys() > 0 && (crossed || o.full()) {
		if !crossed {
			o.sizes++
		}
		if err := o.finish(); err != nil {
			return err
		}
	}
	if o.w == nil {
		var err error
		if o.desc, err = o.store.Next(o.needs); err != nil {
			return err
		}
		opts := o.opts
		opts.Level, opts.Finishing = int32(o.level), o.store.Finishing
		if s, ok := o.store.(Guarded); ok {
			opts.Guard = s.Guard()
		}
		w, err := sstable.NewWriter(o.fs, o.store.Dir(), o.desc, opts)
		if err != nil {
			return err
		}
		o.w = w
	}
	return o.w.Append(p)
}

// pass writes a partition in its stored form if sstable.Writer.Pass can, and returns the size of its data, or else 0. It starts no SSTable.
// The output may be nil.
func (o *output) pass(p *row.Partition, terms *row.Terms) int64 {
	if o == nil || o.w == nil || o.crosses(p) || o.full() {
		return 0
	}
	return o.w.Pass(p, terms)
}

// crosses reports whether a partition lies beyond the next token at which the task cuts its output.
func (o *output) crosses(p *row.Partition) bool {
	return o.bounds < len(o.task.Bounds) && o.task.Bounds[o.bounds].Less(p.Token)
}

// full reports whether the SSTable that is being written has reached its size limit.
func (o *output) full() bool {
	if o.sizes < len(o.task.Sizes) {
		return o.w.Size() >= o.task.Sizes[o.sizes]
	}
	return o.task.MaxSize > 0 && o.w.Size() >= o.task.MaxSize
}

// finish completes the current SSTable.
func (o *output) finish() error {
	w := o.w
	if w == nil {
		return nil
	}
	keys, size := w.Keys(), w.Size()
	if err := w.Finish(); err != nil {
		return err
	}
	o.w = nil
	if keys == 0 {
		o.store.Forget(o.desc)
		return nil
	}
	o.done = append(o.done, written{Output{o.desc, o.level, o.opts.RepairedAt}, w.DataSize()})
	o.finished += size
	if o.onLevel += size; o.level-o.task.Level < len(o.task.LevelBytes) && o.onLevel > o.task.LevelBytes[o.level-o.task.Level] {
		o.level, o.onLevel = o.level+1, 0
	}
	return nil
}

// finishAll completes the last SSTables.
func (o *output) finishAll() error {
	if rest := o.unrepaired; rest != nil {
		if err := rest.finish(); err != nil {
			return err
		}
		o.done, o.unrepaired = append(o.done, rest.done...), nil
	}
	return o.finish()
}

// outputs returns the SSTables written.
func (o *output) outputs() []Output {
	return sliceutil.Map(o.done, func(d written) Output { return d.Output })
}

// size returns the total size of the data written, in bytes. It measures the outputs in the same way as the inputs are measured.
func (o *output) size() (n int64) {
	return sliceutil.Sum(o.done, func(d written) int64 { return d.size })
}

// progress returns about how large the outputs are so far, and how much of that has not reached their files yet, in bytes.
func (o *output) progress() (size, buffered int64) {
	if o.unrepaired != nil {
		size, buffered = o.unrepaired.progress()
	}
	if o.w != nil {
		size, buffered = size+o.w.Size(), buffered+o.w.Buffered()
	}
	return size + o.finished, buffered
}

// abort deletes everything written.
func (o *output) abort() error {
	var errs []error
	gone := func(d sstable.Descriptor, err error) {
		if errs = append(errs, err); err == nil {
			o.store.Forget(d)
		}
	}
	if o.unrepaired != nil {
		errs = append(errs, o.unrepaired.abort())
	}
	if o.w != nil {
		gone(o.desc, o.w.Abort())
		o.w = nil
	}
	for _, d := range o.done {
		gone(d.Descriptor, removeFiles(o.fs, o.store.Dir(), d.Descriptor))
	}
	o.done = nil
	return errors.Join(errs...)
}

// removeFiles deletes the components of an SSTable, TOC.txt first, so that a crash in between leaves it visibly
// incomplete.
func removeFiles(fs vfs.FS, dir string, d sstable.Descriptor) error {
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, d.String()+"-") })
	slices.SortStableFunc(names, func(a, b string) int {
		switch toc := d.File(sstable.CompTOC); {
		case a == toc && b != toc:
			return -1
		case b == toc && a != toc:
			return 1
		}
		return 0
	})
	errs := sliceutil.Append(nil, names, func(n string) error { return fs.Remove(path.Join(dir, n)) })
	return errors.Join(append(errs, fs.SyncDir(dir))...)
}

// Guarded is a Store whose new SSTables are checked by guardrails.
type Guarded interface{ Guard() *guardrail.Guard }
