package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	tool "github.com/helenusdb/helenus/packaging/internal/command"
)

// life is a drawn series of starts of one data folder. Each start writes a row and does not flush it. Between two starts the container is
// stopped or killed, and the folder may be copied, or replaced by its copy.
type life struct {
	*testVolume
	random *rand.Rand
	// last is the box of the last start that has served, and data is the data folder's path in the volume.
	last box
	data string
	// rows has the keys that the folder should have. The key of a start's row is the number of that start.
	rows []string
	// flushed is the number of rows that a clean stop has put into SSTables.
	flushed int
	starts  int
	saved   *savedFolder
	// story lists what has happened, and tally counts the events of all lives.
	story []string
	tally map[string]int
}

// savedFolder is a copy of the data folder.
type savedFolder struct {
	rows []string
	// flushed is the number of rows that need no commit log.
	flushed int
}

// drawLives checks that each start has exactly the rows that its folder should have, at once or after its advice was followed. The variable
// SEEDS gives the number of lives.
func (c changes) drawLives(*engine) (failed error) {
	seeds, err := seedCount()
	if err != nil {
		return err
	}
	tally := map[string]int{}
	for seed := range seeds {
		l := &life{random: rand.New(rand.NewPCG(uint64(seed), 2)), tally: tally}
		if err := c.onVolume(l.run); err != nil {
			tally["failed"]++
			failed = errors.Join(failed, fmt.Errorf("seed %d:\n  %s\n%w", seed, strings.Join(l.story, "\n  "), err))
		}
	}
	fmt.Printf("  The events of %d lives: %v\n", seeds, tally)
	for _, event := range []string{"start", "copy served", "restore", "start as before", "advice"} {
		if seeds >= 50 && tally[event] == 0 {
			failed = errors.Join(failed, fmt.Errorf("no life has the event %q", event))
		}
	}
	return failed
}

func (l *life) note(event string, details ...any) {
	l.tally[event]++
	l.story = append(l.story, fmt.Sprintf("%s %+v", event, details))
}

func (l *life) draw(list ...string) string { return list[l.random.IntN(len(list))] }

func (l *life) run(v *testVolume) error {
	l.testVolume = v
	b := box{version: l.draw("0.4.0", ""), tag: l.draw(tags...), user: l.draw("", "999:0", "1234")}
	b.path = l.draw(firstPaths[b.tag]...)
	if err := l.start(l.placeLog(b), nil); err != nil {
		return err
	}
	found, err := tool.Output("", nil, "find", l.dir, "-name", "metadata.log", "-printf", "%P")
	l.data = path.Dir(found)
	for range 3 {
		if err == nil {
			err = l.restart()
		}
	}
	return err
}

// placeLog draws where the commit log is: in its default place, in a folder that a setting names, or on a second volume.
func (l *life) placeLog(b box) box {
	b.env, b.second = nil, ""
	variable := l.draw("HELENUS_COMMITLOG_DIRECTORY=", "CASSANDRA_COMMITLOG_DIR=")
	switch l.random.IntN(6) {
	case 0:
		if b.version != "" && b.user == "" { // as root, 0.4.0 makes that folder, and may then refuse the data folder because of it
			variable = "HELENUS_COMMITLOG_DIRECTORY="
		}
		b.env = []string{variable + b.path + "/log"}
	case 1:
		b.env, b.second = []string{variable + "/log"}, "/log"
	case 2:
		if strings.HasPrefix(b.path, "/var/lib/cassandra") {
			b.second = "/var/lib/cassandra/commitlog"
		}
	}
	return b
}

// restart ends the running container, does something to its folder, and starts the next one.
func (l *life) restart() (err error) {
	if l.random.IntN(3) > 0 {
		l.note("kill")
	} else {
		l.note("stop")
		l.flushed, err = len(l.rows), stop(l.testVolume)
	}
	l.kill()
	var restored *savedFolder
	switch data, backup := filepath.Join(l.dir, l.data), l.dir+".saved"; {
	case err != nil:
	case l.saved != nil && l.random.IntN(3) > 0:
		l.note("restore")
		restored, l.rows, l.flushed = l.saved, l.saved.rows, l.saved.flushed
		err = command("sh", "-ec", `find "$0" -mindepth 1 -delete; cp -a "$1"/. "$0"`, data, backup)
	case l.saved == nil && l.random.IntN(2) == 0:
		l.note("copy")
		l.saved = &savedFolder{l.rows, l.flushed}
		err = command("cp", "-a", data, backup)
	case l.data != "." && l.last.part == "" && l.random.IntN(3) == 0:
		err = l.serveCopy(data)
	}
	if err != nil {
		return err
	}
	b := l.last.of("")
	if b.user != "" { // the tags have different users
		b.tag = l.draw(tags...)
	}
	switch l.random.IntN(4) {
	case 0:
		b.path, b.part = "/var/lib/cassandra/data", l.data
		b = l.placeLog(b)
	case 1:
		b.path, b.part = l.draw(firstPaths[b.tag]...), ""
		b = l.placeLog(b)
	}
	return l.start(b, restored)
}

// serveCopy copies the data folder beside itself, and serves the copy with the node's other settings.
func (l *life) serveCopy(data string) error {
	if err := command("cp", "-a", data, data+".bak"); err != nil {
		return err
	}
	b := l.last.of("")
	b.env = append(slices.Clone(b.env), "HELENUS_DATA_DIR="+path.Join(b.path, l.data)+".bak")
	l.note("copy served", b)
	original := &savedFolder{l.rows, l.flushed}
	_, err := l.serve(b, original)
	if l.rows = original.rows; err == nil {
		err = errors.Join(shell("cql 'DELETE FROM k.t WHERE id = 1'")(l.testVolume), stop(l.testVolume))
	}
	return errors.Join(err, os.RemoveAll(data+".bak"))
}

// start serves the data folder, and writes the next row. The parameter "restored" is the copy that has just replaced the folder, or nil.
func (l *life) start(b box, restored *savedFolder) error {
	l.note("start", b)
	b, err := l.serve(b, restored)
	if err != nil {
		return err
	}
	l.starts++
	l.last, l.rows = b, append(slices.Clone(l.rows), fmt.Sprint(l.starts))
	statements := fmt.Sprintf("INSERT INTO k.t (id, v) VALUES (%d, 'logged')", l.starts)
	if l.starts == 1 {
		statements = script
	}
	return shell(`cql "` + statements + `"`)(l.testVolume)
}

// serve starts a node, follows its advice, and compares its rows. It returns the box that has served.
func (l *life) serve(b box, copied *savedFolder) (box, error) {
	givenUp := false
	for range 5 {
		ready, err := l.try(b)
		switch {
		case err != nil:
		case ready:
			return b, l.compare(givenUp)
		case copied == nil && strings.Contains(l.c.logs(), "Start the node with the volumes and the commitlog_directory of its last start"):
			l.note("start as before")
			if err = l.last.of("").serveAtOnce(l.testVolume); err == nil {
				l.flushed, err = len(l.rows), errors.Join(l.compare(false), stop(l.testVolume))
			}
		default:
			l.note("advice", adviceLine.FindString(l.c.logs()))
			// Only a copy may lack its log, and only if it has said so.
			givenUp = copied != nil && (givenUp || strings.Contains(l.c.logs(), "commitlog.lost") || strings.Contains(l.c.logs(), "has not written"))
			b, err = l.follow(b)
		}
		if err != nil {
			return b, err
		}
	}
	return b, errors.New("the advice does not help")
}

var keyLine = regexp.MustCompile(`(?m)^ +(\d+)$`)

// compare checks the rows of the running node. If the log was given up, the rows since the last clean stop may be missing.
func (l *life) compare(givenUp bool) error {
	if l.starts == 0 {
		return nil
	}
	out, err := l.c.exec("cqlsh", "127.0.0.9", "-u", "cassandra", "-p", "cassandra", "-e", "SELECT id FROM k.t")
	if err != nil {
		return err
	}
	var got []string
	for _, line := range keyLine.FindAllStringSubmatch(out, -1) {
		got = append(got, line[1])
	}
	slices.Sort(got)
	if givenUp && l.flushed <= len(got) && len(got) < len(l.rows) && slices.Equal(got, l.rows[:len(got)]) {
		l.tally["row given up"]++
		l.rows = got
	} else if !slices.Equal(got, l.rows) {
		return fmt.Errorf("the node has the rows %v, want %v", got, l.rows)
	}
	return nil
}
