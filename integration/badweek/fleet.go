package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
)

const firstDC, secondDC = "datacenter1", "dc2"

// programs are the paths of the version under test, and of an older one, which may be empty.
type programs struct{ current, old string }

// fleet is the machines of one week, in a block of loopback addresses of their own.
type fleet struct {
	surroundings
	keyring
	programs programs
	dir      string
	env      []string
	note     func(format string, args ...any)
	// launched is told the addresses of all nodes whenever one starts.
	launched func(addresses []string)
	// watch ends the week if the load has seen a wrong answer.
	watch func()
	// sickLinks says that the nodes connect to each other through package sicknet. Weeks that need no sick link use plain sockets.
	sickLinks bool

	block string // 127.x.y
	claim net.Listener
	hosts int // the number of addresses given out
	// members are the nodes that the cluster should have. made has all that ever were.
	members, made []*node
}

// claimBlock finds a block of addresses that no other week uses, in any process.
func (f *fleet) claimBlock() (err error) {
	for range 100 {
		f.block = fmt.Sprintf("127.%d.%d", 10+rand.IntN(5), rand.IntN(256))
		if f.claim, err = net.Listen("tcp", f.block+".254:7000"); err == nil {
			return nil
		}
	}
	return err
}

func (f *fleet) close() {
	for _, n := range f.made {
		n.destroy()
		n.wires.Close()
	}
	_ = f.claim.Close()
}

func (f *fleet) newAddress() string {
	if f.hosts++; f.hosts >= 254 {
		must(errors.New("the block has no more addresses"))
	}
	return fmt.Sprint(f.block, ".", f.hosts)
}

// newNode returns a node with an empty folder that is no member yet.
func (f *fleet) newNode(dc, address string) *node {
	name := fmt.Sprint("n", len(f.made)+1)
	n := &node{name: name, dir: filepath.Join(f.dir, name), dc: dc, address: address}
	n.machine.System = f.system
	f.made = append(f.made, n)
	return n
}

func (f *fleet) newNodes(count int) (nodes []*node) {
	for range count {
		nodes = append(nodes, f.newNode(firstDC, f.newAddress()))
	}
	return nodes
}

func (f *fleet) those(holds func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(f.members), func(n *node) bool { return !holds(n) })
}

func (f *fleet) running() []*node { return f.those((*node).up) }

func (f *fleet) in(dc string) []*node { return f.those(func(n *node) bool { return n.dc == dc }) }

func (f *fleet) others(n *node) []*node {
	return f.those(func(x *node) bool { return x != n && x.up() })
}

func (f *fleet) mixed() bool {
	return slices.ContainsFunc(f.members, func(n *node) bool { return n.old })
}

func (f *fleet) dismiss(n *node) { f.members = f.those(func(x *node) bool { return x != n }) }

// seeds returns the flag that names some nodes as seeds.
func seeds(nodes ...*node) []string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.address)
	}
	return []string{"--seeds", strings.Join(addresses, ",")}
}

// launch starts a node without waiting. Words with "=" are variables, the others are flags.
func (f *fleet) launch(n *node, words ...string) {
	n.hideUnrecordedOutage()
	flags, env := f.folderWords(n)
	program, env := f.programs.current, append(env, f.env...)
	if n.old {
		program = f.programs.old
	} else {
		flags = append(flags, f.keyFlags()...)
	}
	for _, word := range words {
		if strings.Contains(word, "=") {
			env = append(env, word)
		} else {
			flags = append(flags, word)
		}
	}
	f.note("  start %v %s (older version: %v)", n, strings.Join(words, " "), n.old)
	if f.sickLinks {
		n.machine.Address = n.address
	}
	f.noteFolder(n)
	n.launch(program, env, flags)
	var addresses []string
	for _, x := range f.made {
		if x.up() {
			addresses = append(addresses, x.address)
		}
	}
	f.launched(addresses)
}

// ready waits until launched nodes take clients, and counts them as members.
func (f *fleet) ready(nodes ...*node) {
	for _, n := range nodes {
		if refusal := f.admit(n); refusal != "" {
			panic(faultf(stuck, "%v does not start: %s", n, refusal))
		}
	}
}

// admit is ready for a node that may refuse to start. It returns its words then.
func (f *fleet) admit(n *node) (refusal string) {
	if refusal = n.outcome(); refusal != "" {
		f.note("  %v refuses: %s", n, refusal)
		return refusal
	}
	var info admin.Info
	await("nodetool info", func() error { return n.call("info", admin.Nothing{}, &info) })
	if n.id != "" && n.id != info.ID {
		panic(faultf(wrong, "%v had the host id %s, and now has %s", n, n.id, info.ID))
	}
	n.id = info.ID
	n.cure("outage")
	n.obey() // a program that takes no faults must not pass
	n.checkFolder()
	if !slices.Contains(f.members, n) {
		f.members = append(f.members, n)
	}
	return ""
}

// settle waits until nodetool status on each running node shows the members as they are.
func (f *fleet) settle() {
	var want []string
	for _, n := range f.members {
		want = append(want, fmt.Sprintf("%s %s up=%v NORMAL", n.address, n.id, n.up()))
	}
	slices.Sort(want)
	for _, n := range f.running() {
		await("the ring settles", func() error {
			f.watch()
			if n.hasEnded() {
				panic(faultf(wrong, "%v ended by itself: %s", n, n.said(3)))
			}
			var status admin.Status
			if err := n.call("status", admin.Nothing{}, &status); err != nil {
				return err
			}
			var got []string
			for _, m := range status.Members {
				got = append(got, fmt.Sprintf("%s %s up=%v %s", m.Address, m.HostID, m.Up, m.State))
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				return fmt.Errorf("%v shows %q, not %q", n, without(got, want), without(want, got))
			}
			return nil
		})
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}
