package main

import (
	"fmt"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// lockRates prints how many conditional writes to new keys each ring completes. One client shows the time of the synced votes, and many
// clients show how well they share their syncs.
func lockRates(targets []*target) (err error) {
	for _, t := range targets {
		if t.driver, err = t.connect(func(c *gocql.ClusterConfig) { c.Consistency, c.WriteCoalesceWaitTime = gocql.Quorum, 0 }); err != nil {
			return err
		}
		defer t.driver.Close()
		if err := t.define("CREATE TABLE " + keyspace + ".locks (k bigint PRIMARY KEY)"); err != nil {
			return err
		}
	}
	fmt.Println("\nconditional writes:")
	var key atomic.Int64
	for _, clients := range []int{1, 64} {
		rates := make([][]float64, len(targets))
		for range *rounds {
			for i, t := range targets {
				f, err := t.drive(clients, time.Duration(*seconds)*time.Second, func() error {
					return expect(1, t.driver.Query("INSERT INTO "+keyspace+".locks (k) VALUES (?) IF NOT EXISTS", key.Add(1)))
				})
				if err != nil {
					return err
				}
				rates[i] = append(rates[i], f.PerSecond)
			}
		}
		for i, t := range targets {
			fmt.Printf("%-8s %2d clients: %6.0f a second\n", t.name, clients, median(rates[i]))
		}
	}
	return nil
}
