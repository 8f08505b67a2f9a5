package sweep

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// rewrite stores a backup again after a change of its manifest, with a checksum that fits, and returns it.
func (p *play) rewrite(m *backup.Manifest, change func(*backup.Manifest)) *backup.Manifest {
	m, err := backup.Find(p.t.Context(), p.store, m.Name)
	p.must(err)
	change(m)
	content, err := json.Marshal(m)
	p.must(err)
	p.store.objects.Store("backups/changed/manifest.json", fmt.Appendf(nil, `{"version":1,"sha256":"%x","content":%s}`, sha256.Sum256(content), content))
	m, err = backup.Find(p.t.Context(), p.store, "changed")
	p.must(err)
	return m
}

// foldingStore is a directory that ignores case, and has had a keyspace "KS" before ks.
type foldingStore struct{ *memoryStore }

func (s foldingStore) List(ctx context.Context, folder string) (map[string]objectstore.Object, error) {
	sizes, err := s.memoryStore.List(ctx, folder)
	spelled := map[string]objectstore.Object{}
	for key, size := range sizes {
		spelled[strings.Replace(key, "/ks/", "/KS/", 1)] = size
	}
	return spelled, err
}

func (s foldingStore) Delete(ctx context.Context, key string) error {
	return s.memoryStore.Delete(ctx, strings.Replace(key, "/KS/", "/ks/", 1))
}

func TestBackups(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := newStage(t, alone)
	all := []content{{true, s.rows}}
	for name, test := range map[string]func(*testing.T, *play, *actor){
		"a manifest must match its inventory": func(t *testing.T, p *play, a *actor) {
			p.must(a.backUp())
			for what, change := range map[string]func(*backup.Manifest){
				"had the SSTables": func(m *backup.Manifest) { m.SSTables = m.SSTables[1:] },
				"lacks table":      func(m *backup.Manifest) { m.Inventory[m.SSTables[0].Host] = nil },
				"belongs to none":  func(m *backup.Manifest) { m.Inventory, m.SSTables[0].TableID[0] = nil, ^m.SSTables[0].TableID[0] },
			} {
				m := p.rewrite(a.backup, change)
				for _, err := range []error{backup.Verify(t.Context(), p.store, m, 1), a.restoreFrom(p.store, m)} {
					if err == nil || !strings.Contains(err.Error(), what) {
						t.Errorf("%v, want %q", err, what)
					}
				}
			}
		},
		"an earlier backup may spell a keyspace as its folder did": func(_ *testing.T, p *play, a *actor) {
			p.must(a.backUp())
			for key, content := range p.store.objects.Range {
				p.store.objects.Store(strings.Replace(key.(string), "sstables/ks/", "sstables/KS/", 1), content)
			}
			p.restores(p.rewrite(a.backup, func(m *backup.Manifest) {
				m.Inventory = nil
				for i := range m.SSTables {
					m.SSTables[i].Keyspace = "KS"
				}
			}), all)
		},
		"the store may list a folder in another case": func(t *testing.T, p *play, _ *actor) {
			c, err := p.connect()
			p.must(err)
			store := foldingStore{p.store}
			var m *backup.Manifest
			for _, name := range []string{"removed", "kept"} {
				m, err = backup.Create(t.Context(), c, store, backup.Options{Name: name, Report: quietReport()})
				p.must(err)
			}
			_, err = backup.Remove(t.Context(), store, "removed")
			p.must(errors.Join(err, backup.Verify(t.Context(), store, m, 1)))
		},
		"a running backup holds its snapshot": func(t *testing.T, p *play, a *actor) {
			var refusal error
			clearing := sync.OnceFunc(func() {
				held, _ := p.first.run.Node.Tables.ListSnapshots() // without one the next line fails the test
				_, refusal = p.first.nodetool("clearsnapshot", "-t", held[0].Tag)
				if out, err := p.first.nodetool("clearsnapshot", "--all", "-F", "json"); err != nil || !strings.Contains(out, held[0].Tag) {
					t.Errorf("clearsnapshot --all does not name the snapshot that it keeps: %s, %v", out, err)
				}
			})
			p.store.putting = clearing
			if p.must(a.backUp()); refusal == nil || !strings.Contains(refusal.Error(), "is being copied by helenus backup") {
				t.Error(refusal)
			}
			if out := p.toolOn(p.first, "listsnapshots"); !strings.Contains(out, "no snapshots") {
				t.Error(out)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := s.open(t)
			test(t, p, p.actor("b"))
		})
	}
}

// TestBackupOfLostRows damages the SSTables of one node. The next backup is partial only if no other replica has the rows.
func TestBackupOfLostRows(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for want, kind := range map[string]stageKind{"complete": diverged, "partial": halved} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			p := newStage(t, kind).open(t)
			var said strings.Builder
			report := &backup.Report{Out: progressbar.New(&said, progressbar.Bytes)}
			nightly := func(name string) *backup.Manifest {
				c, err := p.connect()
				p.must(err)
				m, err := backup.Create(t.Context(), c, p.store, backup.Options{Name: name, Report: report})
				p.must(err)
				p.must(backup.Prune(t.Context(), p.store, m, 1, report))
				return m
			}
			nightly("monday")
			p.must(p.first.stop())
			// The record stands for a damaged SSTable that the node has set aside. The hook keeps the node from filling the gap.
			id, err := hex.DecodeString(p.stage.tableDir[len(p.stage.tableDir)-32:])
			p.must(err)
			gap := map[string]any{"table": schema.UUID(id), "ranges": token.Union(token.Murmur3{}, token.Range{}), "held": true}
			p.must(smallfile.LostRows.SaveJSON(p.first.disk, dataDir, map[string]any{"gaps": []any{gap}}))
			p.first.setHook(func(op vfs.Op, name string) error {
				if strings.Contains(name, "lost-rows") && (op == vfs.OpCreate || op == vfs.OpRemove) {
					return errors.New("the record stays")
				}
				return nil
			})
			p.start()
			if status, _ := p.first.nodetool("checkup"); !strings.Contains(status, "has lost rows of ks.t") {
				t.Fatal(status)
			}
			nightly("tuesday")
			m := nightly("wednesday")
			all, err := backup.List(t.Context(), p.store)
			p.must(err)
			partial := want == "partial"
			if m.State() != want || all[len(all)-1].State() != want || (all[0].Name == "monday") != partial || len(all) > 2 ||
				strings.Contains(said.String(), "monday is kept") != partial || (len(m.Warnings()) > 0) != partial {
				t.Errorf("the backup is %s, and the oldest of %d is %s:\n%s", m.State(), len(all), all[0].Name, &said)
			}
			if out, _ := p.first.nodetool("checkup"); strings.Contains(out, "is partial") != partial {
				t.Error(out)
			}
		})
	}
}
