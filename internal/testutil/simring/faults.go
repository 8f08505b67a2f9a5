package simring

import (
	"time"
)

// Trouble injects faults for the given time.
func (r *Ring) Trouble(length time.Duration) {
	r.Sicken(length)
	random := r.World.Rand()
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(3000)) * time.Millisecond {
		r.World.After(at, func() { r.Fault(random.IntN(6), r.Nodes[random.IntN(len(r.Nodes))]) })
	}
}

// Recover ends all faults and gives the nodes a minute to get over them.
func (r *Ring) Recover() {
	r.World.Run(10 * time.Millisecond) // the last crash may be yet to come
	r.World.Heal()
	r.World.Faults.Drop = 0
	r.Fault(2, nil)
	r.World.Run(time.Minute)
}

// Fault brings about the kind of fault with the given number, at or around a node.
func (r *Ring) Fault(kind int, n *Node) {
	w := r.World
	switch kind {
	case 0, 1:
		down := 0
		for _, x := range r.Nodes {
			if !x.Host.Up() {
				down++
			}
		}
		if n.Host.Up() && down == 0 {
			n.Crash()
		}
	case 2:
		for _, x := range r.Nodes {
			if !x.Host.Up() {
				x.Host.Restart()
				x.Start()
			}
		}
	case 3:
		n.Host.Pause(time.Duration(w.Rand().IntN(3000)) * time.Millisecond)
	case 4:
		if w.Rand().IntN(3) > 0 {
			w.Partition(n.Host)
			return
		}
		for _, x := range r.Nodes { // a one-way partition: it receives but cannot send
			w.Cut(n.Host, x.Host)
		}
	case 5:
		w.Heal()
	}
}

// Reboot crashes the node, and starts it again at once.
func (n *Node) Reboot() {
	n.Crash()
	n.Host.Restart()
	n.Start()
}

// CutPower crashes all nodes at once, and starts them again.
func (r *Ring) CutPower() {
	for _, n := range r.Nodes {
		if n.Host.Up() {
			n.Crash()
		}
	}
	r.Fault(2, nil)
}
