package coordinator_test

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/simring"
)

// TestRegisters lets clients write and read at QUORUM while nodes crash, pause and lose messages. A read must return a
// written value that is no older than any acknowledged write or finished read before it.
func TestRegisters(t *testing.T) { simring.Many(t, 15, registers) }

func registers(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.NewSick(t, seed, 3+int(seed%3), 1+int(seed/3%3))
	defer r.Close()
	w := r.World
	random := w.Rand()
	w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.05, random.Float64()*0.05
	regs := make([]*simring.Register, 4)
	for i := range regs {
		regs[i] = &simring.Register{Key: simring.IntBytes(i), Next: 1}
	}
	const length = 30 * time.Second
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(40)) * time.Millisecond {
		w.After(at, func() {
			n, x := r.Nodes[random.IntN(len(r.Nodes))], regs[random.IntN(len(regs))]
			switch {
			case !n.Host.Up():
			case random.IntN(2) == 0 && !x.Writing:
				n.WriteRegister(x, &got)
			default:
				n.ReadRegister(x, &got)
			}
		})
	}
	r.Trouble(length)
	w.Run(length + 20*time.Second)
	got.Trace = w.Trace()
	return got
}
