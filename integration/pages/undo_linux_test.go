package pages

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// undoCommands matches the block of docs/recovery.md that undoes a wrong statement.
var undoCommands = regexp.MustCompile(`(?m)^    export START=\S+ END=\S+\n((?:    helenus .*\n)+)`)

// undoMargin is a time after which a statement has surely taken effect in a copy.
const undoMargin = 2 * time.Second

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
	time.Sleep(undoMargin)
	start := time.Now()
	r.run("cqlsh", "UPDATE shop.orders SET item = 'wrong' WHERE id IN (1, 2, 3);")
	end := time.Now()
	r.run("cqlsh", "UPDATE shop.orders SET item = 'later' WHERE id = 2;")
	r.undoBetween(block[1], start, end, "")
	if out := r.run("cqlsh", "SELECT * FROM shop.orders;"); !regexp.MustCompile(`(?s)hammer.*later.*\(2 rows\)`).MatchString(out) {
		r.Errorf("after the recipe, the table has:\n%s", out)
	}
	return strings.Replace(page, block[0], "", 1)
}

// undoBetween runs the commands of the recipe, each with further flags.
func (r *reader) undoBetween(commands string, start, end time.Time, flags string) {
	times := fmt.Sprintf("START=%s END=%s; ", start.Format(time.RFC3339Nano), end.Format(time.RFC3339Nano))
	for line := range strings.Lines(commands) {
		line = strings.TrimSpace(line) + flags
		if strings.HasPrefix(line, "helenus diff") {
			line += "; test $? = 3"
		}
		if strings.HasPrefix(line, "helenus revert") { // it asks for a choice if the mistake has made several kinds of changes
			line += " || " + line + " --only deletions,insertions,updates"
		}
		r.run(times+line, "")
	}
}

// undoUpdate spoils some rows, finds the time of that, and brings them back.
func (r *ring) undoUpdate() {
	time.Sleep(undoMargin)
	r.cql("UPDATE shop.orders SET item = 'wrong' WHERE id IN (1, 2, -1); DELETE FROM shop.orders WHERE id = 3;")
	end := time.Now()
	out := r.cql(r.recipe("SELECT WRITETIME(item) FROM shop.orders WHERE id = 1") + ";")
	written, err := strconv.ParseInt(regexp.MustCompile(`\d{16}`).FindString(out), 10, 64)
	r.must(err)
	r.on(1, r.recipe("nodetool topqueries --since 30m --until 20m"))
	r.cql("UPDATE shop.orders SET item = 'later' WHERE id = 2;")
	r.undoBetween(undoCommands.FindStringSubmatch(r.manual)[1], time.UnixMicro(written-1), end, r.superuser())
	r.awaitRows(orders+" WHERE item = 'hammer' ALLOW FILTERING", ringRows-1)
	r.awaitRows(orders+" WHERE item = 'later' ALLOW FILTERING", 1)
	r.cql("DROP TABLE shop.orders_old;" + inserts("shop"))
}

// undoDrop drops the table, and fills a new one from a copy of its last second.
func (r *ring) undoDrop() {
	time.Sleep(undoMargin)
	r.cql("DROP TABLE shop.orders;")
	time.Sleep(undoMargin)
	restore := "helenus restore --table shop.orders --as shop.orders_old" + r.superuser() + " "
	refusal := r.run("! "+restore+r.recipe(`--at "0s ago"`), "")
	r.run(restore+"--at "+regexp.MustCompile(`earlier time that works is (\S+Z)`).FindStringSubmatch(refusal)[1], "")
	r.cql(ringOrders + ringGrant)
	r.run(r.recipe("helenus copy")+" shop.orders_old shop.orders"+r.superuser(), "")
	r.cql("DROP TABLE shop.orders_old;")
	r.on(1, "nodetool --all-nodes clearsnapshot --all")
}
