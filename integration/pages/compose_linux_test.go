package pages

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// stack is the ring of a compose file, which testdata/docker runs without a container engine. The service nodeN has the address 127.0.0.N.
// Only the admin port of node1 is where other nodes would look for it, because in a container that port is closed to them.
type stack struct {
	*reader
	root, page, password string
}

// isolatedStack runs a test with a stack that has no file yet.
func isolatedStack(t *testing.T, body func(*stack)) {
	harness.Tier2(t)
	start.Isolated(t, func(t *testing.T) {
		s := &stack{reader: &reader{T: t}, root: start.Root(), page: readFile(t, start.Root(), "docs", "containers.md")}
		t.Setenv("STAND_IN", filepath.Join(start.Root(), "integration", "pages", "testdata", "docker"))
		t.Setenv("PATH", os.Getenv("HOME")+":"+os.Getenv("PATH"))
		t.Chdir(t.TempDir())
		s.do(`mkdir services; cd "$HOME"; ln -s "$STAND_IN" docker; for name in helenus nodetool cqlsh; do ln -s "$HELENUS_BIN" $name; done`)
		for name, script := range map[string]string{
			"docker-entrypoint.sh": "exec helenus start --insecure",
			"chown":                "true", // the test may have only one user
			"openssl":              "echo drawn-$$",
		} {
			s.write(filepath.Join(os.Getenv("HOME"), name), "#!/bin/sh\n"+script+"\n")
		}
		defer s.run("docker compose down", "")
		body(s)
	})
}

func (s *stack) write(name, text string) {
	if err := os.WriteFile(name, []byte(text), 0o700); err != nil {
		s.Fatal(err)
	}
}

// do runs a line of the shell, and ends the test if it fails.
func (s *stack) do(line string) string {
	out := s.run(line, "")
	if s.Failed() {
		s.Fatal(s.run("tail running/*.log", ""))
	}
	return out
}

// use translates a compose file for the stand-in. Each service also gets the variable in "change", which stands for an edit of the file.
func (s *stack) use(change string, path ...string) {
	var file struct {
		Services map[string]struct {
			Environment map[string]*string
			Command     []string
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(s.T, append([]string{s.root}, path...)...)), &file); err != nil {
		s.Fatal(err)
	}
	volumes := strings.TrimSpace(s.do("pwd")) + "/volumes/"
	local := strings.NewReplacer("/secret", volumes+"secret", "node1,node2", "127.0.0.1,127.0.0.2", "$$", "$")
	for i, name := range slices.Sorted(maps.Keys(file.Services)) {
		service, script := file.Services[name], "exec docker-entrypoint.sh"
		variables := fmt.Sprintf("printf '%%s\\n' CASSANDRA_LISTEN_ADDRESS=%s CASSANDRA_RPC_ADDRESS=%[1]s HELENUS_ADMIN_PORT=%d HELENUS_DATA_DIR=%s %s\n",
			host(i+1), 7199+i, volumes+name, change)
		for _, variable := range slices.Sorted(maps.Keys(service.Environment)) {
			if value := service.Environment[variable]; value != nil {
				variables += fmt.Sprintf("echo %s=%s\n", variable, local.Replace(*value))
			} else { // Compose passes such a variable on if it is set
				variables += fmt.Sprintf("[ -z \"${%s:-}\" ] || echo %[1]s=$%[1]s\n", variable)
			}
		}
		if len(service.Command) > 0 {
			script = local.Replace(service.Command[len(service.Command)-1])
		}
		s.write("services/"+name+".env", variables)
		s.write("services/"+name+".sh", script)
	}
}

// steps returns the lines of the page's only block of commands that has a text.
func (s *stack) steps(text string) []string {
	var found []string
	for block := range strings.SplitSeq(s.page, "\n\n") {
		if strings.HasPrefix(block, "    ") && strings.Contains(block, text) {
			found = append(found, block)
		}
	}
	if len(found) != 1 {
		s.Fatalf("%d blocks of the page have %q", len(found), text)
	}
	return strings.Split(found[0], "\n")
}

func (s *stack) follow(lines ...string) {
	for _, line := range lines {
		s.do(line)
	}
}

// await repeats a line of the shell until its output matches a pattern.
func (s *stack) await(line, pattern string) {
	harness.AwaitSuccess(s, func() error {
		if out, _ := exec.Command("sh", "-c", line).CombinedOutput(); !regexp.MustCompile(pattern).Match(out) {
			return fmt.Errorf("%s does not print %s: %s", line, pattern, out)
		}
		return nil
	})
}

// cqlsh returns the line that runs statements as the superuser.
func (s *stack) cqlsh(statements string) string {
	return fmt.Sprintf("cqlsh --request-timeout 60 -u cassandra -p %s -e %q", s.password, "CONSISTENCY ALL;"+statements)
}

// newPassword follows the page's line that writes a password to the file .env.
func (s *stack) newPassword() {
	s.do(s.steps(">.env")[0])
	s.password = strings.TrimSpace(s.do("cut -d= -f2 .env"))
}

func (s *stack) fill() {
	s.await(s.cqlsh(orders), "does not exist") // the login works, and all replicas are up
	s.do(s.cqlsh(ringKeyspace + ringOrders + inserts("shop")))
}

// awaitSafe waits until the ring has three nodes, all rows and no unsafe finding. The test does not choose how full its disk is.
func (s *stack) awaitSafe() {
	s.await(s.cqlsh("SELECT * FROM shop.orders WHERE item = 'hammer' ALLOW FILTERING"), fmt.Sprintf(`\(%d rows\)`, ringRows))
	s.await(`nodetool status | grep '^[UD][NJL] ' | cut -c1-2 | xargs`, `^UN UN UN\n$`)
	s.await(`nodetool checkup | grep -E '^UNSAFE|logins' | grep -vw disk`, `^(?i:ok) +logins.*\n$`)
	for _, n := range machines {
		s.do("! cqlsh -e 'SHOW HOST' " + host(n))
	}
}

// TestComposeSteps follows the steps of docs/containers.md for its compose file. The password is lost after the first start.
func TestComposeSteps(t *testing.T) {
	isolatedStack(t, func(s *stack) {
		s.use("", "docs", "compose.yaml")
		s.newPassword()
		s.do(s.steps(">.env")[1])
		s.do("rm .env")
		s.fill()
		s.password = "a-new-one"
		s.do(`docker compose exec node1 nodetool resetpassword cassandra "$(helenus hash-password -p a-new-one)"`)
		s.awaitSafe()

		time.Sleep(undoMargin)
		began := time.Now()
		s.do(s.cqlsh("UPDATE shop.orders SET item = 'wrong' WHERE id IN (1, 2);"))
		s.exports = fmt.Sprintf("START=%s END=%s PASSWORD=%s; ", began.Format(time.RFC3339Nano), time.Now().Format(time.RFC3339Nano), s.password)
		undo := s.steps("helenus revert")
		s.follow(undo[0], undo[1]+"; test $? = 3", undo[2])
		s.follow(s.steps("helenus backup")...)
		s.awaitSafe()

		s.use("HELENUS_HINTED_HANDOFF_ENABLED=true", "docs", "compose.yaml")
		s.follow(s.steps("do docker compose up")...)
		s.awaitSafe()

		s.follow(s.steps("rm --stop")...)
		s.awaitSafe()

		restore := s.steps("volume rm docs_node1")
		s.follow(restore[:3]...)
		if out := s.do("! " + restore[3]); !strings.Contains(out, "CASSANDRA_PASSWORD") {
			s.Fatalf("the restore into a ring without logins says: %s", out)
		}
		s.newPassword()
		s.follow(restore[2:]...)
		s.awaitSafe()
	})
}

// TestComposeFromEarlierFile brings a ring of the compose file of version 0.5.0 to the present file, one node at a time.
func TestComposeFromEarlierFile(t *testing.T) {
	isolatedStack(t, func(s *stack) {
		s.use("", "integration", "pages", "testdata", "compose-0.5.0.yaml")
		s.password = "only-in-this-shell"
		s.do("CASSANDRA_PASSWORD=" + s.password + " docker compose up --wait")
		s.fill()
		s.await("nodetool checkup", "The roles have enough replicas")

		s.use("", "docs", "compose.yaml")
		for _, loop := range []string{"SECRET_OPTIONAL=true", "do docker compose up"} {
			for _, n := range machines { // the nodes must reach each other after each turn of the loop
				s.do(strings.Replace(s.steps(loop)[0], "node1 node2 node3", fmt.Sprint("node", n), 1))
				s.await(s.cqlsh(orders), fmt.Sprintf(`\(%d rows\)`, ringRows))
			}
		}
		s.awaitSafe()
	})
}
