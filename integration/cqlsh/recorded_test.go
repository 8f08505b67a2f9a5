package main

import (
	"os"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
)

// setUp returns helenus cqlsh and the address of a node.
func setUp(t *testing.T) (shell, string) {
	t.Helper()
	binary, err := start.Binary()
	if err != nil {
		t.Fatal(err)
	}
	node, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.Stop() })
	return shell{binary, "cqlsh"}, node.Address
}

// TestRecorded compares helenus cqlsh against Helenus with what cqlsh 6.2.2 has printed against Cassandra 5.0.6.
func TestRecorded(t *testing.T) {
	ours, address := setUp(t)
	want, err := os.ReadFile(recording())
	if err != nil {
		t.Fatal(err)
	}
	text, _ := script()
	got, err := ours.transcript(address, text)
	if err != nil {
		t.Fatal(err)
	}
	if err := difference(got, strings.ReplaceAll(string(want), "\r", "")); err != nil {
		t.Error(err)
	}
}

// TestRecordedFields compares what COPY FROM stores with what cqlsh 6.2.2 has stored of the same generated fields.
func TestRecordedFields(t *testing.T) {
	ours, address := setUp(t)
	text, err := os.ReadFile(fieldsRecording())
	if err != nil {
		t.Fatal(err)
	}
	fields, want := drawFields(sampleSize, sampleSeed), strings.Fields(string(text))
	if want[0] != fingerprint(fields) {
		t.Fatal("the generator has changed: make cqlsh-fields records the sample anew")
	}
	ft, err := newFieldTables(address, fields)
	if err != nil {
		t.Fatal(err)
	}
	defer ft.conn.Close()
	got, err := ft.load(ours, "ours")
	if err == nil {
		_, err = ft.judge(got, want[1:])
	}
	if err != nil {
		t.Error(err)
	}
}
