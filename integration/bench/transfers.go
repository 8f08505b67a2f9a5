package main

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

const (
	accounts     = 10_000
	transferText = "BEGIN TRANSACTION LET a = (SELECT n FROM bank.accounts WHERE k = ?); IF a.n > 0 THEN " +
		"UPDATE bank.accounts SET n -= 1 WHERE k = ?; UPDATE bank.accounts SET n += 1 WHERE k = ?; END IF " + commitText
	balancesText = "BEGIN TRANSACTION LET a = (SELECT n FROM bank.accounts WHERE k = ?); LET b = (SELECT n FROM bank.accounts WHERE k = ?); " +
		"SELECT a.n, b.n; " + commitText
	// commitText ends in a comment, because gocql prepares a BEGIN only if its last word is "batch".
	commitText = "COMMIT TRANSACTION -- batch\n"
	opening    = 1_000_000
)

// runTransfers measures transactions beside Cassandra 6.0, on so many nodes, each of which is a replica.
func runTransfers(bin, dir string, nodes int) error {
	if err := os.Setenv("JUDGE_VERSION", "6.0-alpha2"); err != nil {
		return err
	}
	var d distance
	defer d.close()
	targets := []*target{{name: "helenus", stop: func() {}}}
	if !*skip {
		targets = append(targets, &target{name: "cassandra", stop: func() {}})
	}
	for i, t := range targets {
		defer func() { t.stop() }()
		if err := t.launchFar(&d, nodes, 40+4*i, []string{bin, "cassandra"}[i], dir, []string{"cql_dialect: 6.0\n", "accord: {enabled: true}\n"}[i]); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		if err := t.openBank(nodes); err != nil {
			return err
		}
		if err := t.transfer(accounts); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}
	if !*skip { // errors do not count: cold nodes time out
		_, _ = targets[1].drive(32, time.Duration(*warmup)*time.Second, func() error { _ = targets[1].transfer(accounts); return nil })
	}
	fmt.Printf("%-44s %12s %12s\n", fmt.Sprint(nodes, " nodes, 32 clients"), "helenus", "cassandra")
	for _, among := range []int{accounts, 2} {
		if err := compareTransfers(targets, among); err != nil {
			return err
		}
	}
	if nodes > 1 {
		if err := targets[0].hotRow(); err != nil {
			return err
		}
		d.delay.Store(int64(farTrip / 2))
		if err := transactionTrips(targets); err != nil {
			return err
		}
	}
	var sum int64
	if err := targets[0].driver.Query("SELECT sum(n) FROM bank.accounts").Scan(&sum); err != nil || sum != accounts*opening {
		return cmp.Or(err, fmt.Errorf("the sum of the accounts is %d", sum))
	}
	return nil
}

func (t *target) openBank(nodes int) (err error) {
	t.driver, err = t.connect(func(c *gocql.ClusterConfig) {
		c.Consistency, c.DisableInitialHostLookup, c.MaxWaitSchemaAgreement = gocql.Quorum, false, 10*time.Second
	})
	if err != nil {
		return err
	}
	err = t.define(fmt.Sprintf("CREATE KEYSPACE bank WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': %d}", nodes),
		"CREATE TABLE bank.accounts (k int PRIMARY KEY, n bigint) WITH transactional_mode = 'full'")
	if err != nil {
		return err
	}
	for tries := 10; ; tries-- { // Cassandra's nodes refuse the first writes until all of them have the table
		err = t.fill(accounts, "INSERT INTO bank.accounts (k, n) VALUES (?, ?)", func(i int) []any { return []any{i, opening} })
		if err == nil || tries == 0 {
			return err
		}
		time.Sleep(3 * time.Second)
	}
}

// transfer moves money between two of the first accounts.
func (t *target) transfer(among int) error {
	from := rand.N(among)
	return t.driver.Query(transferText, from, from, (from+1+rand.N(among-1))%among).Exec()
}

// compareTransfers prints the medians of the rounds. The figures count only the transfers that have succeeded.
func compareTransfers(targets []*target, among int) error {
	const cost, rate, slowest, failures = 0, 1, 2, 3
	got := make([][4][]float64, len(targets))
	for range *rounds {
		for i, t := range targets {
			if err := t.awaitRest(targets); err != nil {
				return err
			}
			var all, failed atomic.Int64
			f, err := t.drive(32, time.Duration(*seconds)*time.Second, func() error {
				if all.Add(1); t.transfer(among) != nil {
					failed.Add(1)
				}
				return nil
			})
			if err != nil {
				return err
			}
			good := 1 - float64(failed.Load())/float64(all.Load())
			for j, v := range [...]float64{cost: f.CPU / good, rate: f.PerSecond * good, slowest: f.P99 / 1000, failures: 100 * (1 - good)} {
				got[i][j] = append(got[i][j], v)
			}
		}
	}
	for j, unit := range [...]string{cost: "processor time in us", rate: "per second", slowest: "p99 in ms", failures: "failed in %"} {
		var medians []float64
		for i := range targets {
			medians = append(medians, median(got[i][j]))
		}
		line(fmt.Sprint(among, " accounts"), unit, medians)
	}
	return nil
}

// hotRow prints how many plain writes to one row are committed while more and more are under way.
func (t *target) hotRow() error {
	if err := t.define("CREATE TABLE bank.hot (k int PRIMARY KEY, n int) WITH transactional_mode = 'full'"); err != nil {
		return err
	}
	for _, clients := range []int{4, 200, 1500} {
		var committed, refused, unknown atomic.Int64
		end := time.Now().Add(time.Duration(*seconds) * time.Second)
		_, err := t.drive(clients, time.Until(end), func() error {
			err := t.driver.Query("UPDATE bank.hot SET n = ? WHERE k = 0", rand.N(1000)).Exec()
			switch e, ok := errors.AsType[gocql.RequestError](err); {
			case err == nil && time.Now().Before(end):
				committed.Add(1)
			case ok && e.Code() == gocql.ErrCodeOverloaded:
				refused.Add(1)
			case err != nil:
				unknown.Add(1)
			}
			return nil
		})
		if err != nil {
			return err
		}
		name := fmt.Sprint("one row, ", clients, " under way")
		line(name, "per second", []float64{float64(committed.Load()) / float64(*seconds)})
		line(name, "not committed", []float64{float64(refused.Load())})
		line(name, "unknown", []float64{float64(unknown.Load())})
	}
	return nil
}

// transactionTrips prints the time of one quiet transaction, in round trips between the nodes.
func transactionTrips(targets []*target) error {
	for _, name := range []string{"transfer", "read of two accounts"} {
		var trips []float64
		for _, t := range targets {
			var took []float64
			for i := range 9 {
				q := t.driver.Query(transferText, 100+i, 100+i, 200+i)
				if name != "transfer" {
					q = t.driver.Query(balancesText, 300+i, 400+i)
				}
				began := time.Now()
				if err := q.Exec(); err != nil {
					return fmt.Errorf("%s on %s: %w", name, t.name, err)
				}
				took = append(took, float64(time.Since(began))/float64(farTrip))
			}
			trips = append(trips, median(took))
		}
		line(name, "round trips", trips)
	}
	return nil
}
