// Package testserver runs a database on behalf of a test in another process. The test sends one request per line, and gets one answer for
// each. docs/test-protocol.md defines the protocol, and the packages for Python, Node.js and Java in the folder packaging are its clients.
//
// The server writes only while a client waits for an answer. So a client needs no thread that drains a pipe, and a client that is paused
// in a debugger cannot block the nodes.
package testserver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"runtime"
	"strings"
	"time"
)

const (
	// maxRequest is the length of the longest request, in bytes.
	maxRequest = 16 << 20
	// parentCheckPeriod is how often the server checks that its parent process is alive.
	parentCheckPeriod = 200 * time.Millisecond
	// patience is the timeout for starting or stopping nodes. It is long enough for a busy machine.
	patience = time.Minute
)

var errNotStarted = errors.New("the database is not started")

// Serve answers requests until the client has sent "stop", the input ends, or the parent process ends. In the last two cases it waits for
// nothing, not even for the current request, so that no server outlives its test. The caller must therefore exit when Serve returns. Nodes
// with a folder recover from that as from a killed process.
func Serve(ctx context.Context, version string, in io.Reader, out io.Writer) error {
	requests, ended := make(chan string), make(chan error, 2)
	go func() {
		lines := bufio.NewScanner(in)
		lines.Buffer(nil, maxRequest)
		for lines.Scan() {
			requests <- lines.Text()
		}
		if errors.Is(lines.Err(), bufio.ErrTooLong) {
			ended <- fmt.Errorf("a request is longer than %d bytes", maxRequest)
			return
		}
		ended <- lines.Err()
	}()
	parent := os.Getppid()
	go func() {
		s := &server{version: version}
		var err error
		for err == nil && !s.stopped {
			_, err = io.WriteString(out, s.answer(ctx, <-requests))
		}
		ended <- err
	}()
	// A process that the test has forked keeps the input open after the test's death. Windows has no fork.
	var checks <-chan time.Time
	if runtime.GOOS != "windows" {
		checks = time.Tick(parentCheckPeriod)
	}
	for os.Getppid() == parent {
		select {
		case err := <-ended:
			return err
		case <-checks:
		}
	}
	return nil
}

// server is the state of the conversation with the client. One goroutine owns it.
type server struct {
	version string
	log     logBuffer
	db      *database // nil until a start has succeeded
	stopped bool
}

// answer carries out a request. It returns the new lines of the log, followed by the line with the result.
func (s *server) answer(ctx context.Context, request string) string {
	result, err := s.execute(ctx, strings.Fields(request))
	last := strings.TrimSpace("ok " + result)
	if err != nil {
		last = "error " + err.Error()
	}
	var b strings.Builder
	for _, line := range splitLines(s.log.take()) {
		fmt.Fprintln(&b, "log", line)
	}
	fmt.Fprintln(&b, strings.Join(splitLines(last), "; "))
	return b.String()
}

// splitLines returns the lines of a text that are not empty. It also splits at a lone carriage return, as the clients' libraries do.
func splitLines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
}

// execute carries out the request that consists of the given percent-encoded words.
func (s *server) execute(ctx context.Context, words []string) (result string, err error) {
	if len(words) == 0 {
		return "", errors.New("the request is empty")
	}
	for i, word := range words {
		if words[i], err = url.QueryUnescape(word); err != nil {
			return "", fmt.Errorf("word %d of the request is not percent-encoded: %w", i+1, err)
		}
	}
	verb, args := words[0], words[1:]
	switch {
	case verb == "start":
		return s.start(ctx, args)
	case controls[verb].run != nil:
		return s.control(ctx, verb, args)
	case verb != "log" && verb != "stop":
		return "", s.changeNode(ctx, verb, args)
	case len(args) > 0:
		return "", fmt.Errorf("%s takes no arguments", verb)
	case s.db != nil:
		s.db.LogRefused()
	}
	if s.stopped = verb == "stop"; s.stopped && s.db != nil {
		return "", s.db.close()
	}
	return "", nil
}

// start starts the database, and returns the nodes' addresses and their data center.
func (s *server) start(ctx context.Context, args []string) (string, error) {
	if s.db != nil {
		return "", errors.New("the database is already started")
	}
	o, err := parseOptions(args)
	if err != nil {
		return "", err
	}
	if s.db, err = openDatabase(ctx, s.version, o, &s.log); err != nil {
		return "", err
	}
	var addresses []string
	for _, node := range s.db.Nodes {
		addresses = append(addresses, node.Address().String())
	}
	return strings.Join(addresses, ",") + " " + s.db.Nodes[0].Datacenter(), nil
}
