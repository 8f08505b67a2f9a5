//go:build !linux

package socket

import "net/netip"

// hold reserves nothing. On macOS a port that is bound but does not listen would let its callers wait, instead of refusing them.
func hold(netip.AddrPort) *Reservation { return nil }
