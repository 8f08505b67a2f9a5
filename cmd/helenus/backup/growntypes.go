package backup

import (
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	imports "github.com/helenusdb/helenus/storage/transfer"
)

// extends reports whether the user type t begins with the fields of the type "old".
func extends(t, old *schema.UserType) bool {
	return t.IsCompatibleWith(old) && t.CheckFields(old) == nil
}

// growTypes gives the backup's user types of a keyspace the fields that the cluster has added to them. The saved values still fit.
func (r *restorer) growTypes(keyspace string) (err error) {
	have, before := r.current.Keyspaces.At(keyspace), r.saved.Keyspaces.At(keyspace)
	if have == nil {
		return nil
	}
	for _, name := range have.TypeNames() {
		live, saved := have.Types[name], before.Types[name]
		if saved == nil || live.Equal(saved) || !extends(live, saved) {
			continue
		}
		if r.saved, err = schema.Apply(r.saved, &schema.PutType{Type: live}); err != nil {
			return err
		}
	}
	for _, t := range baseTables(before) {
		if err := checkGrownTable(r.saved.ByID.At(t.ID), t); err != nil {
			return err
		}
	}
	return nil
}

// checkGrownTable returns an error if the rows of the table "saved" would not be found in t, which is that table with the cluster's types.
func checkGrownTable(t, saved *schema.Table) error {
	for i, c := range t.PartitionKey {
		if err := imports.CheckKeyType(c.Type, saved.PartitionKey[i].Type); err != nil {
			return fmt.Errorf("in column %s of %s.%s, %w, or restore into a new keyspace", c.Name, t.Keyspace, t.Name, err)
		}
	}
	for _, c := range t.AllColumns() {
		if saved.ByName[c.Name].Type.HasThriftClass() && c.Type.HasOwnOrder() != saved.ByName[c.Name].Type.HasOwnOrder() {
			return fmt.Errorf("the type of column %s of %s.%s sorts otherwise than it did: restore into a new keyspace", c.Name, t.Keyspace, t.Name)
		}
	}
	return nil
}
