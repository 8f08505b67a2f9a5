//go:build kubernetes && linux

package kubernetes

import (
	"net"
	"net/netip"

	"golang.org/x/net/dns/dnsmessage"
)

// serveNames answers for the names of services and pods. There is no kube-proxy, so each service counts as headless.
func (k *kubelet) serveNames() {
	conn, err := net.ListenPacket("udp", gateway+":53")
	check(k.t, err)
	k.t.Cleanup(func() { conn.Close() })
	go func() {
		for buffer := make([]byte, 1500); ; {
			n, from, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(buffer[:n]) != nil || len(m.Questions) != 1 {
				continue
			}
			q := m.Questions[0]
			found := k.seen.Load().resolve(q.Name.String())
			if m.Response, m.Authoritative, m.Additionals = true, true, nil; found == nil {
				m.RCode = dnsmessage.RCodeNameError
			}
			for _, a := range found {
				if q.Type == dnsmessage.TypeA {
					m.Answers = append(m.Answers, dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: a.As4()}})
				}
			}
			if answer, err := m.Pack(); err == nil {
				conn.WriteTo(answer, from)
			}
		}
	}()
}

func (l *listing) resolve(name string) (found []netip.Addr) {
	for _, s := range l.services {
		domain := s.Metadata.Name + ".default.svc.cluster.local."
		for _, p := range l.pods {
			a, err := netip.ParseAddr(p.Status.PodIP)
			chosen := err == nil && len(s.Spec.Selector) > 0 && (p.ready() || s.Spec.PublishNotReadyAddresses)
			for label, value := range s.Spec.Selector {
				chosen = chosen && p.Metadata.Labels[label] == value
			}
			if chosen && (name == domain || p.Spec.Subdomain == s.Metadata.Name && name == p.Spec.Hostname+"."+domain) {
				found = append(found, a)
			}
		}
	}
	return found
}
