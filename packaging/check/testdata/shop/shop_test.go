package main

import (
	"testing"

	"github.com/gocql/gocql"

	"github.com/helenusdb/helenus/helenustest"
)

func TestShop(t *testing.T) {
	db := helenustest.Start(t)
	session, err := gocql.NewCluster(db.Address()).CreateSession()
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	if err := session.Query("CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}").Exec(); err != nil {
		t.Fatal(err)
	}
}
