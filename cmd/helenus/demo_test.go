package main

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/bench"
	"github.com/helenusdb/helenus/cql"
)

// demoTalk is a demo that a test talks to.
type demoTalk struct {
	t     *testing.T
	in    *io.PipeWriter
	lines chan string
}

// say sends a command, unless it is empty, and returns the first output line that contains want.
func (d *demoTalk) say(command, want string) string {
	d.t.Helper()
	if command != "" {
		if _, err := io.WriteString(d.in, command+"\n"); err != nil {
			d.t.Fatal(err)
		}
	}
	for end := time.After(20 * time.Second); ; {
		select {
		case line, ok := <-d.lines:
			if !ok {
				d.t.Fatalf("%s: the demo ended before %q came", command, want)
			}
			if strings.Contains(line, want) {
				return line
			}
		case <-end:
			d.t.Fatalf("%s: %q does not come", command, want)
		}
	}
}

// TestDemo kills, revives and cuts off nodes, and looks at it with a client. The demo ends with its input.
func TestDemo(t *testing.T) {
	in, commands := io.Pipe()
	answers, out := io.Pipe()
	d := &demoTalk{t: t, in: commands, lines: make(chan string, 100)}
	go func() {
		defer close(d.lines)
		for s := bufio.NewScanner(answers); s.Scan(); {
			d.lines <- s.Text()
		}
	}()
	ended := make(chan error, 1)
	go func() {
		err := runDemo(context.Background(), &demoFlags{nodes: 3}, in, out)
		ended <- err
		out.CloseWithError(err)
	}()
	address := func(line string) string { return strings.Fields(line)[3] }
	first, second := address(d.say("", "node 1")), address(d.say("", "node 2"))
	page, err := http.Get(strings.Fields(d.say("", "Console:"))[1])
	if err != nil || page.StatusCode != http.StatusOK {
		t.Fatal("the console:", page, err)
	}
	page.Body.Close()
	write := func(address string, level cql.Consistency) error {
		return bench.Execute(t.Context(), address, level, "INSERT INTO shop.items (category, id, name) VALUES ('toys', 9, 'ball')")
	}
	if err := write(second, cql.All); err != nil {
		t.Error(err)
	}
	d.say("add", "Node 4 is in the ring")
	d.say("remove 3", "Node 3 has left")
	if err := write(second, cql.All); err != nil {
		t.Error(err)
	}
	d.say("kill 2", "Node 2 is dead.")
	d.say("kill 2", "already")
	d.say("add", "revive 2 first")
	d.say("remove 4", "revive 2 first")
	d.say("SELECT name FROM shop.items\n WHERE category = 'toys' AND id = 9;", "ball")
	d.say("kil 2", "There is no")
	if err := write(first, cql.Quorum); err != nil {
		t.Error(err)
	}
	if err := write(second, cql.One); err == nil {
		t.Error("a dead node serves clients")
	}
	d.say("revive 2", "Node 2 is back")
	for begun := time.Now(); write(second, cql.All) != nil; time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > 10*time.Second {
			t.Fatal("the ring does not become whole again")
		}
	}
	d.say("partition 1", "Node 1 is cut off")
	for !strings.Contains(d.say("status", "node 1"), "up, cut off, reaches no other") {
		time.Sleep(50 * time.Millisecond)
	}
	if err := write(first, cql.One); err != nil {
		t.Errorf("a node that is cut off does not serve its clients: %v", err)
	}
	if err := write(first, cql.Quorum); err == nil {
		t.Error("a node that is cut off writes at QUORUM")
	}
	d.say("add", "heal first")
	d.say("heal", "can reach each other")
	for !strings.Contains(d.say("status", "node 1"), "up, reaches 2 and 4") {
		time.Sleep(50 * time.Millisecond)
	}
	d.say("USE shop;\nkill 1", "Node 1 is dead.")
	d.say("kill 2", "Node 2 is dead.")
	d.say("revive 1", "Node 1 is back")
	d.say("DESCRIBE TABLES", "items")
	d.say("revive 3", "takes the number of a node")
	if err := commands.Close(); err != nil {
		t.Error(err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
