package migration

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This method examines the origin and creates the origin's schema in this cluster. It returns the initial migration record, and notes on
// what cannot be migrated exactly. If the migration is not possible, the method changes nothing.
func (s *Service) check(ctx context.Context, a *operations.MigrationStep) (first *metadata.Migration, notes []string, err error) {
	if s.Active() {
		return nil, nil, errors.New("a migration is under way: see helenus migrate status")
	}
	c, err := s.connect(a.Origin, a.Login)
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	if err := s.checkCluster(ctx, c); err != nil {
		return nil, nil, err
	}
	theirs, left, err := c.WholeSchema(ctx, a.Keyspaces)
	if err != nil {
		return nil, nil, err
	}
	if err := checkUnsupported(left, a.SkipUnsupported); err != nil {
		return nil, nil, err
	}
	keyspaces := slices.DeleteFunc(theirs.KeyspaceNames(), schema.IsSystem)
	if missing := sliceutil.Filter(a.Keyspaces, func(name string) bool { return !slices.Contains(keyspaces, name) }); len(keyspaces) == 0 || missing != nil {
		return nil, nil, fmt.Errorf("the origin has no keyspace %s", cmp.Or(strings.Join(missing, ", "), "of its own"))
	}
	tables := tablesOf(theirs, keyspaces)
	if err := compareSchemas(s.node.Schema(), theirs, keyspaces, false); err != nil {
		return nil, nil, fmt.Errorf("%w: drop the table here", err)
	}
	for _, t := range tables {
		if err := s.checkTable(ctx, c.Cluster, a, theirs, t); err != nil {
			return nil, nil, fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, err)
		}
	}
	notes = []string{fmt.Sprintf("The origin runs version %s. Tables to move: %d, in %s.", c.Release, len(tables), strings.Join(keyspaces, ", "))}
	notes = sliceutil.Append(notes, left, func(what string) string { return "Left out: " + what })
	limits, err := s.limits(ctx, c.Cluster, tables)
	if err != nil {
		return nil, nil, err
	}
	changes := theirs.Changes()
	slices.SortStableFunc(changes, func(a, b schema.Change) int { return row.CompareBools(isView(a), isView(b)) })
	for _, change := range changes {
		if err := s.node.CreateMissing(ctx, change); err != nil {
			return nil, nil, err
		}
	}
	first = &metadata.Migration{Audited: true, Keyspaces: keyspaces, Peers: c.Addresses(), LeftOut: append([]string{}, left...)}
	// An error means that a node of the origin is down. A later step then asks for the truncations again.
	if all, err := c.Truncations(ctx); err == nil {
		first.Truncations = truncationsOf(tables, all)
	}
	if notes = append(notes, limits...); !a.Roles && !isFrom(s.record().Roles, c) {
		return first, append(notes, "Left out: roles and permissions, which --roles copies."), nil
	}
	err = s.refreshRoles(ctx, c, schema.UUID{})
	first.Roles = s.record().Roles
	return first, notes, err
}

func isView(c schema.Change) bool {
	put, ok := c.(*schema.PutTable)
	return ok && put.Table.View != nil
}

// checkUnsupported returns an error if the origin has schema objects that Helenus does not support. The list "left" describes those
// objects. If "skip" is true, the operator has agreed to leave them out, and only a trigger causes an error.
func checkUnsupported(left []string, skip bool) error {
	if len(left) > 0 && (!skip || slices.ContainsFunc(left, isTrigger)) {
		return fmt.Errorf("the origin has unsupported objects: %s. --skip-unsupported leaves them out, "+
			"but triggers must be dropped, because they write at the origin alone", strings.Join(left, "; "))
	}
	return nil
}

func isTrigger(left string) bool { return strings.HasPrefix(left, "triggers:") }

// checkTypeNames returns an error if a user-defined type has the name of a native type. The origin's schema tables spell both types alike,
// so a column's type would be ambiguous.
func checkTypeNames(records schema.Records) error {
	for _, r := range records["types"] {
		if name := string(r["type_name"]); types.Native(name) != nil {
			return fmt.Errorf("the origin's schema does not tell the user type %s.%q from the native type of that name: "+
				"replace it there, or leave its keyspace out by --keyspace", r["keyspace_name"], name)
		}
	}
	return nil
}

func (s *Service) checkCluster(ctx context.Context, c liveOrigin) error {
	if c.Major < 3 || c.Major > 5 || strings.HasPrefix(c.Release, "3.0.") {
		return fmt.Errorf("the origin runs version %s, and a live migration takes 3.11 to 5.0", c.Release)
	}
	state, _ := s.port.State()
	nodes := c.Nodes()
	centers := slices.Compact(slices.Sorted(slices.Values(sliceutil.Map(nodes, func(n *ring.Node) string { return n.DC }))))
	for _, n := range members(state) {
		if ring.Has(nodes, n.ID) {
			return errors.New("the origin is this cluster")
		}
		if !slices.Contains(centers, n.DC) {
			return fmt.Errorf("the origin has no data center %s. Drivers and keyspaces name it, so start this cluster with one of: %s", n.DC, strings.Join(centers, ", "))
		}
	}
	rows, err := c.Records(ctx, "SELECT partitioner FROM system.local")
	if len(rows) == 1 && string(rows[0]["partitioner"]) != state.Cluster.Partitioner {
		return fmt.Errorf("the origin has the partitioner %s: start this cluster with it", rows[0]["partitioner"])
	}
	return cmp.Or(err, s.checkClocks(ctx, c))
}

// checkSameOrigin returns an error unless the addresses in the operator's command lead to the same origin that the running migration m
// uses.
func (s *Service) checkSameOrigin(ctx context.Context, a *operations.MigrationStep, m *metadata.Migration) error {
	if a.Keyspaces != nil && !slices.Equal(slices.Sorted(slices.Values(a.Keyspaces)), m.Keyspaces) {
		return fmt.Errorf("the migration of %s is under way: finish or abort it first", strings.Join(m.Keyspaces, ", "))
	}
	c, err := s.connect(a.Origin, a.Login)
	if err != nil {
		return err
	}
	defer c.Close()
	theirs, _, err := c.WholeSchema(ctx, m.Keyspaces)
	if err = cmp.Or(err, s.checkCluster(ctx, c)); err != nil {
		return err
	}
	if err := compareSchemas(s.node.Schema(), theirs, m.Keyspaces, true); err != nil {
		return fmt.Errorf("this is not the origin of the migration under way: %w", err)
	}
	for _, t := range tablesOf(theirs, m.Keyspaces) {
		err = cmp.Or(err, checkMasks(ctx, c.Cluster, a.Login.User, t))
	}
	if err == nil && a.Roles {
		return s.refreshRoles(ctx, c, m.ID)
	}
	return err
}

// compareSchemas returns an error if a table in this cluster does not match the origin's table of the same name. If "whole" is true, it is
// also an error for this cluster to lack a table, view, type or function of the origin.
func compareSchemas(ours, theirs *schema.Snapshot, keyspaces []string, whole bool) error {
	for _, t := range slices.Concat(tablesOf(ours, keyspaces), tablesOf(theirs, keyspaces)) {
		a, b := ours.Table(t.Keyspace, t.Name), theirs.Table(t.Keyspace, t.Name)
		switch {
		case a == nil && !whole:
		case a == nil || b == nil:
			return fmt.Errorf("only one side has the table %s.%s", t.Keyspace, t.Name)
		case a.ID != b.ID:
			return fmt.Errorf("the table %s.%s was not made from the origin's", t.Keyspace, t.Name)
		case a.Transactional():
			return fmt.Errorf("the table %s.%s has a %s in this cluster, and transactions cannot be mirrored", t.Keyspace, t.Name, schema.ModeOption)
		case a.Options.DefaultTTL != b.Options.DefaultTTL || !maps.EqualFunc(a.ByName, b.ByName, sameColumn):
			return fmt.Errorf("the table %s.%s differs from the origin's", t.Keyspace, t.Name)
		default:
			for _, x := range b.Indexes {
				if !slices.ContainsFunc(a.Indexes, func(y *schema.Index) bool { return x.Name == y.Name && maps.Equal(x.Options, y.Options) }) {
					return fmt.Errorf("only the origin has the index %s of the table %s.%s", x.Name, t.Keyspace, t.Name)
				}
			}
		}
	}
	for i := 0; whole && i < len(keyspaces); i++ {
		if what := missingIn(ours.Keyspaces.At(keyspaces[i]), theirs.Keyspaces.At(keyspaces[i])); what != "" {
			return fmt.Errorf("only the origin has %s in the keyspace %s", what, keyspaces[i])
		}
	}
	return nil
}

// missingIn describes a view, type or function that the origin's keyspace has and this cluster's keyspace lacks. It returns "" if nothing
// is missing.
func missingIn(ours, theirs *schema.Keyspace) string {
	if ours == nil || theirs == nil {
		return ""
	}
	for _, t := range theirs.SortedTables() {
		if here := ours.Tables.At(t.Name); t.View != nil && (here == nil || !maps.EqualFunc(here.ByName, t.ByName, sameViewColumn)) {
			return "the view " + t.Name
		}
	}
	for _, name := range slices.Sorted(maps.Keys(theirs.Types)) {
		if ours.Types[name] == nil {
			return "the type " + name
		}
	}
	for _, f := range theirs.Functions {
		if ours.Function(f.Name, f.Args) == nil {
			return "the function " + f.Name
		}
	}
	return ""
}

func sameViewColumn(a, b *schema.Column) bool { return a.Kind == b.Kind && a.Position == b.Position }

func sameColumn(a, b *schema.Column) bool {
	return a.Kind == b.Kind && a.Position == b.Position && a.DroppedAt == b.DroppedAt && a.Type.Equal(b.Type) && (a.Mask == nil) == (b.Mask == nil)
}

// checkTable returns an error if a table of the origin cannot be moved.
func (s *Service) checkTable(ctx context.Context, c *origin.Cluster, a *operations.MigrationStep, theirs *schema.Snapshot, t *schema.Table) error {
	if t.Compact != 0 {
		return errors.New("CQL hides parts of a compact table: DROP COMPACT STORAGE first, or move its folders by helenus migrate DIR")
	}
	if transactional, err := c.Transactional(ctx, t); err != nil || transactional {
		return cmp.Or(err, fmt.Errorf("it has a %s at the origin, and transactions cannot be mirrored: set it to 'off' there first", schema.ModeOption))
	}
	state, _ := s.port.State()
	strategy, err := ring.ParseStrategy(cmp.Or(state.Schema.Keyspaces.At(t.Keyspace), theirs.Keyspaces.At(t.Keyspace)).Replication)
	if err != nil {
		return err
	}
	p := ring.NewPlacement(state.Topology, strategy, s.port.Self())
	if replicas := p.Sets()[0]; len(replicas) == 0 || p.BlockFor(cql.All, s.port.Self().DC) > len(replicas) {
		return errors.New("the replication of its keyspace does not fit this cluster: add nodes, or create the keyspace here first")
	}
	if err := cmp.Or(checkMasks(ctx, c, a.Login.User, t), c.CheckReadable(ctx, t)); err != nil {
		return err
	}
	if ours := state.Schema.Table(t.Keyspace, t.Name); ours != nil {
		return s.checkEmpty(ctx, ours)
	}
	return nil
}

// checkEmpty returns an error if a table of this cluster has rows or tombstones.
func (s *Service) checkEmpty(ctx context.Context, t *schema.Table) error {
	source, err := s.port.Stored(ctx, &request.Read{Table: t, Range: wholeRing, RowLimit: 1, Now: s.now()})
	if err != nil {
		return err
	}
	defer source.Close()
	if source.Next() != nil {
		return errors.New("it has been written to in this cluster, and the migration would undo that: truncate or drop it")
	}
	return source.Err()
}

var wholeRing = request.KeyRange{Start: request.KeyBound{Open: true}, End: request.KeyBound{Open: true}}

// checkMasks returns an error if the table has masked columns and the migration's user is not a superuser. The origin could then return
// masked values in place of the real ones.
func checkMasks(ctx context.Context, c *origin.Cluster, user string, t *schema.Table) error {
	if len(t.Masked()) == 0 {
		return nil
	}
	rows, err := c.Records(ctx, "SELECT is_superuser FROM system_auth.roles WHERE role = ?", user)
	if err != nil || len(rows) != 1 || !bytes.Equal(rows[0]["is_superuser"], []byte{1}) {
		return errors.New("it has masked columns, so --origin-username must name a superuser")
	}
	return nil
}

// This method returns notes for the operator on the ways in which the migrated data may differ from the origin's data.
func (s *Service) limits(ctx context.Context, c *origin.Cluster, tables []*schema.Table) ([]string, error) {
	notes := []string{
		"Exact: helenus migrate copy --from-snapshots, which needs the files of the origin's nodes.",
		"Not seen: SSTables that are loaded or imported at the origin from verify on. Their rows are lost, unless you run mirror again before the switch.",
	}
	if plain := sliceutil.Filter(tables, func(t *schema.Table) bool { return !t.Counter }); len(plain) > 0 {
		notes = append(notes, fmt.Sprintf("Not exact by CQL: %s. %s.", strings.Join(sliceutil.Map(plain, nameOf), ", "), consequence))
	}
	if counters := sliceutil.Filter(tables, func(t *schema.Table) bool { return t.Counter }); len(counters) > 0 {
		notes = append(notes, fmt.Sprintf("Not exact by CQL: %s. A counter that was deleted at the origin counts from 0 again here.",
			strings.Join(sliceutil.Map(counters, nameOf), ", ")))
	}
	if !c.ExactExpiry() {
		notes = append(notes, "Not exact: the origin speaks protocol v4 and counts TTLs by its own clock, so expiries may differ by a second and by the error of the clocks.")
	}
	if c.Major < 4 {
		notes = append(notes, "This version can neither list its clients nor count their writes, which would be lost. "+
			"When all have moved, close it to other clients, and confirm that by --ignore-client all.")
	} else {
		notes = append(notes, "The origin cannot tell whose conditional writes it runs. If your clients use them, the switch needs --ignore-conditional.")
	}
	if c.Major >= 5 && s.node.LatestExpiry() == row.LastExpiry {
		notes = append(notes, "The copy stops at a row that expires after January 2038, unless all nodes have storage_compatibility_mode: NONE.")
	}
	for _, t := range tables {
		unstamped, err := c.UnstampedColumns(ctx, t)
		if err != nil {
			return nil, err
		}
		name := nameOf(t)
		if columns := sliceutil.Filter(t.AllColumns(), func(c *schema.Column) bool { return unstamped[c.ID] }); columns != nil {
			notes = append(notes, fmt.Sprintf("Not exact by CQL: this version hides the timestamps and TTLs of %s (%s). Copied elements never expire.",
				name, strings.Join(sliceutil.Map(columns, func(c *schema.Column) string { return c.Name }), ", ")))
		}
		if len(t.Regular) == 0 {
			notes = append(notes, fmt.Sprintf("Not exact by CQL: the rows of %s have only a key. They get the table's default TTL, and any DELETE removes them, however old.", name))
		}
		if slices.ContainsFunc(t.Indexes, func(x *schema.Index) bool { return x.SASI != nil || x.Analysis != nil && x.Column.Type.IsCollection() }) {
			notes = append(notes, fmt.Sprintf("Slow: until the switch, a search of analyzed text in %s reads the whole table.", name))
		}
	}
	return notes, nil
}
