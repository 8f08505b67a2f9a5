// Notes adds a note and prints all notes of its owner.
package main

import (
	"fmt"
	"log"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

func add(session *gocql.Session, owner string, id int, body string) error {
	return session.Query("INSERT INTO app.notes (owner, id, body) VALUES (?, ?, ?)", owner, id, body).Exec()
}

func list(session *gocql.Session, owner string) (bodies []string, err error) {
	rows := session.Query("SELECT body FROM app.notes WHERE owner = ?", owner).Iter()
	for body := ""; rows.Scan(&body); {
		bodies = append(bodies, body)
	}
	return bodies, rows.Close()
}

func main() {
	session, err := gocql.NewCluster("127.0.0.1").CreateSession()
	if err != nil {
		log.Fatal(err)
	}
	defer session.Close()
	if err := add(session, "gopher", 1, "Hello from Go"); err != nil {
		log.Fatal(err)
	}
	bodies, err := list(session, "gopher")
	if err != nil {
		log.Fatal(err)
	}
	for _, body := range bodies {
		fmt.Println(body)
	}
}
