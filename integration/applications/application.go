// Package applications draws small applications, runs them through real drivers with their default policies, and compares what they see
// with a model. An application must get the right answer or an error, and none of its writes may count twice.
//
// The drawing and the models are written once, in Go. An interpreter for each driver only executes the calls that it is given. It reads a
// step as one line of JSON, and answers with one line that has an outcome for each call.
package applications

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// shortcut is the way in which an application takes the result of a call.
type shortcut string

const (
	nothing shortcut = "nothing"
	// applied asks whether a conditional write took effect. The outcome is the row "true" or "false".
	applied shortcut = "applied"
	// firstRow is one() in Python and Java, first() in Node.js, and Query.Scan in Go.
	firstRow  shortcut = "first"
	firstPage shortcut = "page"
	// allRows uses the driver's iterator, which is "for await" in Node.js.
	allRows shortcut = "all"
)

// defaultPageSize is the page size of all four drivers.
const defaultPageSize = 5000

// call is one statement. All calls use the consistency level QUORUM.
type call struct {
	// Text has one marker for each of the Values.
	Text   string   `json:"text"`
	Values []int    `json:"values"`
	Take   shortcut `json:"take"`
	// PageSize is 0 for the driver's default.
	PageSize int  `json:"pageSize"`
	Prepared bool `json:"prepared"`
	// Padded is true if the rows have a blob as their second column.
	Padded bool `json:"-"`
}

// step is what an interpreter executes without asking back.
type step struct {
	Calls []call `json:"calls"`
	// Pipelined is true if all calls are sent before any answer is awaited. Otherwise each call follows at once on the last one's answer.
	Pipelined bool `json:"pipelined"`
}

// outcome is what an application has seen of one call.
type outcome struct {
	// Rows holds the first column of each row, which is always a text.
	Rows  []string `json:"rows"`
	Error string   `json:"error"`
}

func (o outcome) failed() bool { return o.Error != "" }

// promises says what an application may expect of its driver, on the cluster and under the fault of a run.
type promises struct {
	// timestampsInOrder is true if pipelined writes get rising timestamps, and arrivalInOrder if they also reach one node in their order.
	timestampsInOrder, arrivalInOrder bool
	// repeats is true if the driver may send a write again although it was applied, as it would do with Cassandra.
	repeats bool
}

// application is a few steps, and the model of their outcomes.
type application struct {
	kind  string
	steps []step
	// judge gets the outcomes of all calls in one list, and returns an error for a wrong answer.
	judge func(seen []outcome) error
	// audited is true if the last call reads what the others have written. It is repeated after the fault, when hints have arrived.
	audited bool
}

// author draws the applications of one driver.
type author struct {
	random   *rand.Rand
	promises promises
	shelves  []shelf
	// key is the partition key of the last application that writes. Each has a partition of its own.
	key int
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func (a *author) draw() application {
	a.key++
	app := pick(a.random, a.reader, a.reader, a.register, a.register, a.register, a.overwriter, a.counter, a.appender)()
	prepared := a.random.IntN(4) > 0
	for _, s := range app.steps {
		for i := range s.Calls {
			s.Calls[i].setPrepared(prepared)
		}
	}
	return app
}

// setPrepared writes the values into the text of a call that is not prepared, because drivers differ in the markers of such a text.
func (c *call) setPrepared(prepared bool) {
	if c.Prepared = prepared; !prepared {
		for _, v := range c.Values {
			c.Text = strings.Replace(c.Text, "?", fmt.Sprint(v), 1)
		}
		c.Values = []int{}
	}
}

// lastCall returns a step that repeats the application's last call.
func (app *application) lastCall() step {
	calls := app.steps[len(app.steps)-1].Calls
	return step{Calls: calls[len(calls)-1:]}
}

// describe lists the calls beside their outcomes.
func (app *application) describe(seen []outcome) string {
	var lines []string
	for _, s := range app.steps {
		lines = append(lines, fmt.Sprintf("%d calls, pipelined: %v", len(s.Calls), s.Pipelined))
		for i, c := range s.Calls {
			lines = append(lines, fmt.Sprintf("  %d: %s %v, taking %s, page size %d: %d rows %.60s %.120s",
				i, c.Text, c.Values, c.Take, c.PageSize, len(seen[i].Rows), strings.Join(seen[i].Rows, " "), seen[i].Error))
		}
		seen = seen[len(s.Calls):]
	}
	return strings.Join(lines, "\n")
}
