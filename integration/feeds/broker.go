// Package feeds tests change feeds on the real program, and starts the Kafka that judges them.
//
// The tests with the build tag "outside" need the jars of Kafka and Debezium. "make feeds" fetches those and runs all tests.
package feeds

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// JarsVariable is the environment variable that names the folder of the jars.
const JarsVariable = "KAFKA_JARS"

// Java returns a command that runs a class, or a source file, with the jars and with the classes in the command's folder.
func Java(args ...string) *exec.Cmd {
	classes := filepath.Join(os.Getenv(JarsVariable), "*") + string(filepath.ListSeparator) + "."
	return exec.Command("java", append([]string{"-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes}, args...)...)
}

// Broker is a node of Apache Kafka on 127.0.0.1. It is a cluster of its own, unless its settings name other voters.
type Broker struct {
	// Address is where the broker takes clients without a login.
	Address string
	config  string
	process *exec.Cmd
}

// BrokerOptions describe a Broker.
type BrokerOptions struct {
	Dir, Port, ControllerPort string
	// Listeners, unless empty, begins with a comma and names further listeners. Settings are further lines of server.properties.
	Listeners, Settings string
	// Format holds further arguments for formatting the broker's folder.
	Format []string
}

// NewBroker starts a broker in an empty folder. A new topic gets three partitions.
func NewBroker(o BrokerOptions) (*Broker, error) {
	b := &Broker{Address: "127.0.0.1:" + o.Port, config: filepath.Join(o.Dir, "server.properties")}
	err := os.WriteFile(b.config, []byte(strings.Join([]string{
		"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@127.0.0.1:" + o.ControllerPort, "controller.listener.names=CONTROLLER",
		"listeners=CONTROLLER://127.0.0.1:" + o.ControllerPort + ",PLAINTEXT://" + b.Address + o.Listeners, "log.dirs=" + filepath.Join(o.Dir, "kafka-data"),
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL",
		"num.partitions=3", "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
		"log.cleaner.dedupe.buffer.size=16777216", o.Settings,
	}, "\n")), 0o600)
	if err != nil {
		return nil, err
	}
	format := Java(append([]string{"kafka.tools.StorageTool", "format", "-t", "aGVsZW51cy1mZWVkcy1rYQ", "-c", b.config}, o.Format...)...)
	if out, err := format.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("formatting Kafka's folder: %w\n%s", err, out)
	}
	return b, b.Start()
}

// Start starts the broker with its data, and waits until it answers.
func (b *Broker) Start() error {
	var said strings.Builder
	b.process = Java("kafka.Kafka", b.config)
	b.process.Stdout, b.process.Stderr = &said, &said
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := b.process.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	for client.Ping(ctx) != nil {
		if time.Sleep(200 * time.Millisecond); ctx.Err() != nil {
			b.Kill()
			return errors.New("the broker does not answer:\n" + said.String())
		}
	}
	return nil
}

// Stop ends the broker after it has handed over its partitions.
func (b *Broker) Stop() {
	_ = b.process.Process.Signal(syscall.SIGTERM) // it may have ended
	_ = b.process.Wait()                          // the error tells only of the signal
}

// Kill ends the broker as a crash does.
func (b *Broker) Kill() {
	_ = b.process.Process.Kill() // it may have ended
	_ = b.process.Wait()         // the error tells only of the signal
}
