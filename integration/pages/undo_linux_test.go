package pages

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// undoCommands matches the block of docs/recovery.md that undoes a wrong statement.
var undoCommands = regexp.MustCompile(`(?m)^    export START=\S+ END=\S+\n((?:    helenus .*\n)+)`)

// undoMistake makes a mistake, and undoes it by the recipe of the page. It returns the rest of the page.
func (r *reader) undoMistake(page string) string {
	block := undoCommands.FindStringSubmatch(page)
	if block == nil {
		if strings.Contains(page, "undo_window") { // the manual of an earlier release has no such recipe
			r.Error("the recipe for a wrong statement is not found")
		}
		return page
	}
	r.start("HELENUS_UNDO_WINDOW=1h helenus start")
	defer r.stop()
	r.run("cqlsh", shop+"INSERT INTO shop.orders (id, item) VALUES (2, 'saw');")
	time.Sleep(2 * time.Second)
	start := time.Now()
	r.run("cqlsh", "UPDATE shop.orders SET item = 'wrong' WHERE id IN (1, 2, 3);")
	times := fmt.Sprintf("START=%s END=%s; ", start.Format(time.RFC3339Nano), time.Now().Format(time.RFC3339Nano))
	r.run("cqlsh", "UPDATE shop.orders SET item = 'later' WHERE id = 2;")
	for line := range strings.Lines(block[1]) {
		if strings.Contains(line, "helenus diff") {
			line = strings.TrimSpace(line) + "; test $? = 3"
		}
		r.run(times+line, "")
	}
	if out := r.run("cqlsh", "SELECT * FROM shop.orders;"); !regexp.MustCompile(`(?s)hammer.*later.*\(2 rows\)`).MatchString(out) {
		r.Errorf("after the recipe, the table has:\n%s", out)
	}
	return strings.Replace(page, block[0], "", 1)
}
