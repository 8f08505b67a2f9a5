// Command shop carries its own database. It prints where that is, and runs until its input ends.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/helenusdb/helenus"
)

func main() {
	db, err := helenus.Open(context.Background(), helenus.Options{Dir: "data"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(db.Address())
	_, _ = io.Copy(io.Discard, os.Stdin)
	if err := db.Close(); err != nil {
		log.Fatal(err)
	}
}
