package messaging

import (
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/certs"
)

// cpu returns the processor time that this process has used.
func cpu() time.Duration {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkCall measures echo calls. The CPU time includes both ends.
func BenchmarkCall(b *testing.B) {
	for _, c := range []struct {
		name         string
		flight, size int
		tls          bool
	}{
		{"1", 1, 200, false}, {"64", 64, 200, false}, {"64 TLS", 64, 200, true}, {"4 of 1 MiB", 4, 1 << 20, false},
	} {
		b.Run(c.name, func(b *testing.B) {
			var prepare func(*setup)
			if c.tls {
				ca := newAuthority(b)
				prepare = encrypted(b, EncryptionOptions{InternodeEncryption: ScopeAll, Options: certs.Options{Keystore: ca.store("127.0.0.1"), Truststore: ca.pem}})
			}
			from, to := node(b, prepare, nil), node(b, prepare, nil)
			free := make(chan struct{}, c.flight)
			done := func(_ []byte, err error) {
				if err != nil {
					b.Error(err)
				}
				free <- struct{}{}
			}
			for range c.flight {
				free <- struct{}{}
			}
			msg := Message{Verb: Write, Body: make([]byte, c.size), Timeout: 10 * time.Second}
			b.SetBytes(int64(c.size))
			b.ReportAllocs()
			begun := cpu()
			for b.Loop() {
				<-free
				from.Call(to.opts.Address, msg, done)
			}
			for range c.flight {
				<-free
			}
			b.ReportMetric(float64(cpu()-begun)/float64(b.N)/1e3, "cpu-us/op")
		})
	}
}
