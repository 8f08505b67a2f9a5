// Follow keeps a copy of the table shop.orders, and prints it after each message.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"maps"

	"github.com/twmb/franz-go/pkg/kgo"
)

type order struct {
	ID   int
	Item string
}

// apply brings the copy up to date. The map "from" has the partition of the topic from which each row has come.
func apply(items map[int]string, from map[int]int32, record *kgo.Record) {
	var m struct {
		Op            string
		Before, After order
	}
	switch err := json.Unmarshal(record.Value, &m); {
	case err != nil:
		log.Fatal(err)
	case m.Op == "d":
		delete(items, m.Before.ID)
	case m.Op == "t":
		maps.DeleteFunc(items, func(id int, _ string) bool { return from[id] == record.Partition })
	default:
		items[m.After.ID], from[m.After.ID] = m.After.Item, record.Partition
	}
}

func main() {
	left := flag.Int("n", -1, "end after so many messages")
	flag.Parse()
	client, err := kgo.NewClient(kgo.SeedBrokers("127.0.0.1:9092"), kgo.ConsumeTopics("sales.shop.orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	items, from := map[int]string{}, map[int]int32{}
	for *left != 0 {
		for _, record := range client.PollRecords(context.Background(), 1).Records() {
			apply(items, from, record)
			fmt.Println(items)
			*left--
		}
	}
}
