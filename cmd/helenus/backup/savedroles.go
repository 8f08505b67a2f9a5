package backup

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// savedRoles is what the roles in a backup tell about the protections of its cluster.
type savedRoles struct {
	// uses is true for each setting for logins that a role makes use of, as by a password or a permission.
	uses map[string]bool
	// exist says that the backup has a role.
	exist bool
	// defaultRole says that the backup has the role cassandra, and defaultLogin that this role can log in with the default password.
	defaultRole, defaultLogin bool
}

// savedRoles reads the roles of a backup, at most once in a restore.
func (r *restorer) savedRoles(ctx context.Context, m *Manifest) (*savedRoles, error) {
	if r.roles != nil {
		return r.roles, nil
	}
	s, now := &savedRoles{uses: map[string]bool{}}, time.Now().Unix()
	// Each function gets the partition key of a live row, and a function that returns the values of that row's columns.
	type values func(column string) []byte
	restriction := func(setting, column string) func(string, values) {
		return func(role string, value values) {
			s.uses[setting] = s.uses[setting] || access.IsRestriction(role, value(column))
		}
	}
	for table, note := range map[string]func(string, values){
		"roles": func(role string, value values) {
			s.noteRole(role, string(value("salted_hash")), types.Bool(value("can_login")))
		},
		"identity_to_role":    func(string, values) { s.uses[authenticator] = true },
		"role_permissions":    func(string, values) { s.uses[authenticator], s.uses[authorizer] = true, true },
		"network_permissions": restriction(networkAuthorizer, "dcs"),
		"cidr_permissions":    restriction(cidrAuthorizer, "cidr_groups"),
	} {
		t := r.saved.Table(authKeyspace, table)
		err := r.eachSavedRow(ctx, m, table, func(key []byte, x *row.Row) {
			if !x.IsLive(now) {
				return
			}
			note(string(key), func(column string) []byte {
				if c := x.Cell(t.ByName[column].ID); c != nil && c.IsLive(now) {
					return c.Value
				}
				return nil
			})
		})
		if err != nil {
			return nil, fmt.Errorf("the backup's roles cannot be read, and they tell how its data were protected: %w. Mend that, %s", err, insecureAdvice)
		}
	}
	r.roles = s
	return s, nil
}

func (s *savedRoles) noteRole(name, hash string, canLogin bool) {
	isDefault := access.IsDefaultLogin(name, hash)
	s.exist = true
	if name == "cassandra" {
		s.defaultRole, s.defaultLogin = true, isDefault && canLogin
	}
	if hash != "" && !isDefault { // a cluster without logins may have the default account too
		s.uses[authenticator] = true
	}
}

// eachSavedRow calls f with the merged rows that a backup has in a table of system_auth, and with their partition keys. The arguments are
// valid only during the call.
func (r *restorer) eachSavedRow(ctx context.Context, m *Manifest, table string, f func(key []byte, x *row.Row)) error {
	t := r.saved.Table(authKeyspace, table)
	var sstables []*SSTable
	for _, x := range m.SSTables {
		if x.TableID == t.ID {
			sstables = append(sstables, &x)
		}
	}
	if len(sstables) == 0 {
		return nil
	}
	whole := *r
	whole.manifest, whole.Report = m, &Report{Out: progressbar.New(io.Discard, progressbar.Bytes)}
	d := whole.newDelivery(t, sstables, "", 1)
	defer d.close()
	if err := d.open(ctx); err != nil {
		return err
	}
	sources := sliceutil.Map(d.inputs, func(s *input) row.Source { return s.stream(sstable.All()) })
	layout := row.NewLayout(t)
	it := merge.Rows(ctx, layout, merge.Sources(layout, sources))
	defer it.Close()
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			f(it.Key(), x)
		}
	}
	return it.Err()
}
