package sweep

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// pause is a step of an operation on the disk: the n-th file operation of a kind, counted from 1.
type pause struct {
	what string
	n    int
	// crossed is set only for the removal of a file. The second operation is then stopped too, just before it puts a file of that kind into
	// the same folder, and the first operation goes on first. So the folder is empty at a moment when the second operation relies on it.
	crossed bool
}

// crossedMark ends the name of a crossed step.
const crossedMark = "+crossed"

func (p pause) String() string {
	if p.crossed {
		return fmt.Sprintf("%s#%d%s", p.what, p.n, crossedMark)
	}
	return fmt.Sprintf("%s#%d", p.what, p.n)
}

// stopsSecond reports whether a crossed step stops the second operation at a file operation of the given kind.
func (p pause) stopsSecond(what string) bool {
	file := strings.TrimPrefix(p.what, "remove")
	return p.crossed && (what == "create"+file || what == "link"+file)
}

// varying matches the parts of a path that differ between runs or between the SSTables of one operation.
var varying = regexp.MustCompile(`-[0-9a-f]{32}|-\d+-big-.*|-\d{13}-?\w*|backup-[^/]*|staging/.*|\.tmp$`)

// describe returns the kind of a file operation, or "" if it is no step. The components of an SSTable count as one file.
func describe(op vfs.Op, name string) string {
	if op == vfs.OpSync && path.Base(name) == "manifest.journal" {
		return "manifest"
	}
	rest, ours := strings.CutPrefix(name, dataDir+"/ks")
	if !ours || !slices.Contains([]vfs.Op{vfs.OpCreate, vfs.OpLink, vfs.OpRename, vfs.OpRemove, vfs.OpMkdir, vfs.OpRmdir, vfs.OpSyncDir, vfs.OpList, vfs.OpRead}, op) {
		return ""
	}
	return string(op) + strings.ReplaceAll(varying.ReplaceAllString(rest, ""), "/", ":")
}

// pausesOf runs an operation alone, and returns its steps.
func (s *stage) pausesOf(t *testing.T, o *operation) []pause {
	p := s.open(t, o)
	var mu sync.Mutex
	var trace []string
	p.first.setHook(func(op vfs.Op, name string) error {
		mu.Lock()
		defer mu.Unlock()
		if what := describe(op, name); what != "" {
			trace = append(trace, what)
		}
		return nil
	})
	p.must(p.actor("a").do(o))
	p.first.setHook(nil)
	mu.Lock()
	defer mu.Unlock()
	if len(trace) == 0 {
		t.Fatalf("%s does nothing on the disk", o.name)
	}
	return stepsOf(trace, o.on == alone)
}

// stepsOf picks the steps from the file operations of a run. It leaves out those that show another operation nothing new.
// Without eachEdit only the first edit of the manifest is a step: on a ring most edits are those of system tables.
func stepsOf(trace []string, eachEdit bool) (steps []pause) {
	is := func(i int, prefixes ...string) bool {
		return i >= 0 && i < len(trace) && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(trace[i], p) })
	}
	counts, stopped := map[string]int{}, map[string]bool{}
	for i, what := range trace {
		counts[what]++
		kind := what
		switch {
		case what == "manifest" && is(i+1, "create", "link"): // the edit only reserves a name
			continue
		case what == "manifest" && !is(i-1, "manifest"): // any other edit changes what is live
			if eachEdit {
				kind = fmt.Sprint(what, counts[what])
			}
		case what == "manifest", is(i, "syncdir") && !is(i-1, "remove", "rmdir"): // a sync can only fail if its folder may be gone
			continue
		case strings.Contains(what, ":u"): // the second table goes through the steps of the first
			kind = "second table"
		}
		if !stopped[kind] {
			stopped[kind], steps = true, append(steps, pause{what, counts[what], false})
			if is(i, "remove") && strings.HasSuffix(what, ":nb") { // the removal of an SSTable may leave its folder empty
				steps = append(steps, pause{what, counts[what], true})
			}
		}
	}
	return steps
}

// sample names the pairs of the second tier, each with one step. They are the races that users have met.
var sample = []struct{ long, second, at string }{
	{"backup", "clearsnapshot", "mkdir:u:snapshots:"},
	{"backup", "clearsnapshot", "read:t:snapshots::nb"},
	{"backup", "change-other-keyspace", "mkdir:u:snapshots:"},
	{"backup", "recreate-table", "mkdir:t:snapshots:"},
	{"snapshot", "snapshot", "link:t:snapshots:s:nb"},
	{"flush", "drop-index", "create:t:.by_g:nb"},
	{"drop-index-of-empty-table", "write", "remove:t:.by_g:nb"},
	{"drop-index", "recreate-index", "remove:t:.by_g:nb"},
	{"drop-index", "recreate-index", "remove:t:.by_g:nb" + crossedMark},
	{"import", "create-view", "link:t:nb"},
	{"refresh", "create-view", "link:t:nb"},
	{"restore", "create-view", "link:t:nb"},
	{"restore", "truncate", "create:t:"},
	{"import", "drop-table", "link:t:nb"},
	{"create-view", "import", "read:t:nb"},
	{"drop-table", "truncate", "remove:t:nb"},
	{"drop-table", "write", "remove:t:nb"},
	{"drop-table", "backup", "remove:t:nb"},
	{"cleanup", "import", "read:t:nb"},
	{"compact", "drain", "create:t:nb"},
	{"reencrypt", "truncate", "create:t:nb"},
	{"reencrypt", "drop-table", "create:t:nb"},
	{"compact", "reencrypt", "create:t:nb"},
	{"rebuild-index", "drop-index", "read:t:nb"},
	{"rebuild-index", "recreate-index", "read:t:nb"},
	{"drop-table", "change-other-keyspace", "create:t:nb"},
}

// TestPairs stops each long operation at each of its steps on the disk, runs each other operation, and lets the first go on.
// Both must end with a right result or a clear refusal, and leave a sound table.
func TestPairs(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	stages := newStages(t)
	if !whole {
		for _, c := range sample {
			long, s := named(c.long), stages[named(c.long).on]()
			// The history keeps files in a table's folder, which hides some of these races.
			for _, window := range []string{windowOff, windowOn} {
				t.Run(c.long+"/"+c.second+"/"+c.at+"/"+window, func(t *testing.T) {
					t.Parallel()
					what, crossed := strings.CutSuffix(c.at, crossedMark)
					for range 20 { // work in the background can take the removal of a file off an operation
						if s.openWith(t, window, long, named(c.second)).overlap(long, named(c.second), pause{what, 1, crossed}, surelyStuck) {
							return
						}
					}
					t.Error("the operation has no such step")
				})
			}
		}
		return
	}
	defer debug.SetGCPercent(debug.SetGCPercent(200)) // the cases are small, and leave nothing but garbage
	for _, long := range sliceutil.Filter(pairOperations, func(o *operation) bool { return o.long }) {
		t.Run(long.name, func(t *testing.T) {
			s, began := stages[long.on](), time.Now()
			var steps []pause
			var ran, met atomic.Int64
			t.Run("alone", func(t *testing.T) { steps = s.pausesOf(t, long) })
			t.Log(steps)
			t.Cleanup(func() {
				fmt.Fprintf(os.Stderr, "%s: %d steps, %d cases, %d met their step, %.0f s\n", long.name, len(steps), ran.Load(), met.Load(), time.Since(began).Seconds())
			})
			for _, second := range sliceutil.Filter(pairOperations, long.meets) {
				t.Run(second.name, func(t *testing.T) {
					t.Parallel()
					for _, at := range steps {
						t.Run(at.String(), func(t *testing.T) {
							if ran.Add(1); s.open(t, long, second).overlap(long, second, at, stuck) {
								met.Add(1)
							}
						})
					}
				})
			}
		})
	}
}

// meets reports whether another operation can run beside a long one. On a ring, refresh rightly removes a part of its rows. A
// drained node rightly leaves a wrong view as it is.
func (o *operation) meets(other *operation) bool {
	if (o.drains || other.drains) && (o.name == "rebuild-view" || other.name == "rebuild-view") {
		return false
	}
	return other.on == o.on || other.on == alone && other.name != "refresh"
}

// stuck is how long the second operation may do nothing on the disk before it counts as waiting for the first. On a busy
// machine that may be a mistake, which only makes the two overlap in another way. The few cases of the sample can afford to be sure.
const stuck, surelyStuck = 40 * time.Millisecond, 2 * time.Second

// overlap runs one case, and reports whether the long operation came to the step. At a crossed step the second operation must
// have been stopped too.
func (p *play) overlap(long, second *operation, at pause, quiet time.Duration) (met bool) {
	var count, activity atomic.Int64
	var secondStopped atomic.Bool
	reached, goOn, secondGoesOn := make(chan struct{}), make(chan struct{}), make(chan struct{})
	resume, resumeSecond := sync.OnceFunc(func() { close(goOn) }), sync.OnceFunc(func() { close(secondGoesOn) })
	defer resume()
	defer resumeSecond()
	// settle waits until nothing happens on the disk, or until the channel ended is closed. The channel may be nil.
	settle := func(ended chan struct{}) {
		for seen := int64(-1); seen != activity.Load() && !isClosed(ended); {
			seen = activity.Load()
			select {
			case <-ended:
			case <-time.After(quiet):
			}
		}
	}
	p.first.setHook(func(op vfs.Op, name string) error {
		if op == vfs.OpSpace { // the undo window keeps measuring the disk
			return nil
		}
		what := describe(op, name)
		if activity.Add(1); at.stopsSecond(what) && isClosed(reached) && !isClosed(goOn) {
			secondStopped.Store(true)
			<-secondGoesOn
		}
		if what != at.what {
			return nil
		}
		if n := count.Add(1); n == int64(at.n) {
			close(reached)
			<-goOn
		} else if n > int64(at.n) && second.incessant && long.retries {
			_ = p.actor("c").do(second) // the result of its first run is judged
		}
		return nil
	})
	a, b := p.actor("a").begin(long), (*attempt)(nil)
	select {
	case <-reached:
		if b = p.actor("b").begin(second); at.crossed {
			settle(nil) // an operation may leave its files to work in the background
		} else {
			settle(b.ended)
		}
		if resume(); secondStopped.Load() {
			settle(nil)
		}
		met = !at.crossed || secondStopped.Load()
	case <-a.ended: // background work has taken the step off it
		resume()
		b = p.actor("b").begin(second)
	}
	resumeSecond()
	for _, x := range []*attempt{a, b} {
		select {
		case <-x.ended:
		case <-time.After(2 * patience):
			p.t.Fatalf("%s does not end", x.name)
		}
	}
	p.first.setHook(nil)
	p.judge(a, b)
	return met
}

// judge checks the outcome of two operations, on the running node and after a kill.
func (p *play) judge(a, b *attempt) {
	for _, pair := range [][2]*attempt{{a, b}, {b, a}} {
		x, other := pair[0], pair[1]
		if x.err != nil && !other.explains(x.err) {
			p.t.Errorf("%s fails without a clear reason: %v", x.name, x.err)
		} else if x.err != nil {
			p.t.Log(x.err)
		} else if x.check != nil {
			p.must(x.check(x, other))
		}
	}
	if a.err != nil && b.err != nil && !a.drains && !b.drains && a.prepare == nil && b.prepare == nil {
		p.t.Error("both operations fail")
	}
	ends := outcomes(p.stage.rows, a, b)
	left := sliceutil.Map(p.nodes, func(n *node) *vfs.Mem { return n.disk.KillClone() })
	if p.failedSync {
		left[0] = left[0].CrashClone(harness.Rand(1))
	}
	if !a.drains && !b.drains {
		ends = []content{p.expect("afterwards", ends)}
		p.goOn(ends[0])
	}
	for i, n := range p.nodes {
		n.abandon(left[i])
	}
	p.start()
	p.expect("after a kill", ends)
	for _, x := range []*attempt{a, b} {
		if x.backup != nil {
			p.restores(x.backup, moments(p.stage.rows, a, b))
		}
	}
}

// spared says why verbs that change something are no operation of the sweep.
var spared = map[string]string{
	"they only read": "layout checkup feeds encryptionstatus checktables estimatecompression rangekeysample getsstables migrationstatus clientstats getauditlog getfullquerylog listcidrgroups " +
		"getcidrgroupsofip cidrfilteringstats getauthcacheconfig profile profileload largestpartitions listsampling stopsampling undopast",
	"they change a setting or a cache, and no table": "setcompactionthroughput enableautocompaction disableautocompaction setconcurrentcompactors " +
		"setcompactionthreshold setstreamthroughput settimeout setlogginglevel setsetting setguardrailsconfig settraceprobability acceptclock " +
		"invalidatekeycache invalidaterowcache enableauditlog disableauditlog enablefullquerylog disablefullquerylog resetfullquerylog " +
		"pauseautorepair resumeautorepair reloadseeds reloadssl clearclienthistory enableoldprotocolversions disableoldprotocolversions " +
		"enablegossip disablegossip enablebinary disablebinary",
	"they concern the requests of clients": "queries cancelquery disconnect topqueries diagnose",
	"they concern logins": "invalidatecidrpermissionscache updatecidrgroup dropcidrgroup reloadcidrgroupscache setauthcacheconfig invalidaterolescache " +
		"invalidatecredentialscache invalidatenetworkpermissionscache invalidatepermissionscache keepsuperusers createdrole resetpassword",
	"they concern files that belong to no table": "enablehandoff disablehandoff pausehandoff resumehandoff enablehintsfordc disablehintsfordc " +
		"setmaxhintwindow sethintedhandoffthrottlekb truncatehints cdcrelease restorefeed",
	"they reach tables only by plain writes":                        "replaybatchlog migrationstep holdtransactions feedpull",
	"their work on tables is that of the operation stream":          "join resumebootstrap move cancelmove decommission removenode assassinate",
	"they stage files for the operation restore, and set a comment": "undocopy undoend",
	"it ends the process, as each case does with its kill":          "stopdaemon",
}

// TestPairsKnowAllVerbs fails for a new verb until it is an operation of the sweep, or is spared for a reason.
func TestPairsKnowAllVerbs(t *testing.T) {
	known := strings.Fields(strings.Join(slices.AppendSeq(sliceutil.Map(pairOperations, func(o *operation) string { return o.verbs }), maps.Values(spared)), " "))
	for _, v := range admin.Specs {
		if !v.Harmless() && !slices.Contains(known, v.Name) {
			t.Errorf("the verb %s is in no operation of the sweep", v.Name)
		}
	}
	for _, name := range known {
		if !slices.ContainsFunc(admin.Specs, func(v *admin.Spec) bool { return v.Name == name }) {
			t.Errorf("there is no verb %s", name)
		}
	}
}

// attempt is one run of an operation. Read its results after ended is closed.
type attempt struct {
	*operation
	*actor
	err   error
	ended chan struct{}
}

func (a *actor) begin(o *operation) *attempt {
	x := &attempt{operation: o, actor: a, ended: make(chan struct{})}
	go func() {
		defer close(x.ended)
		x.err = a.do(o)
	}()
	return x
}

// explains reports whether an error of another operation is a clear refusal that this one accounts for.
func (o *operation) explains(err error) bool {
	if o.drains && errors.Is(err, errNoAnswer) {
		return true
	}
	return o.causes != "" && regexp.MustCompile(o.causes).MatchString(err.Error())
}
