// Package feature says what a peer supports. Every released version can be upgraded directly, so a cluster may mix this version with any
// earlier one, and the fallback of each feature must stay.
//
// All builds before 0.2.0 call themselves 0.1.0. So the comments identify a build by the newest data format that it supports.
package feature

// Feature is something that the nodes of an earlier version lack. Its fields say how such a node gives itself away.
type Feature struct {
	// protocol is the first version of the internode protocol that has the feature.
	protocol uint8
	// refusals are the answers that an older peer gives to a request for the feature.
	refusals []Phrase
	// announced is set if a peer that has the feature says so unasked.
	announced bool
	// withClockReports is set if the feature came in the same release as ClockReports. Each node asks for those all the time, so it knows
	// of such a feature before the first request needs it.
	withClockReports bool
}

var unserved = []Phrase{Unserved}

// This is the table of all features.
var (
	// Moves copy data between nodes. While a peer of format 1 is a member, no node can join or leave.
	Moves = &Feature{announced: true}
	// CassandraPages are paging states in Cassandra's format. While a peer lacks them, all nodes issue the earlier format.
	CassandraPages = &Feature{announced: true}
	// CarriedCommits travel with Paxos proposals, so that promises need no sync. While a peer of format 11 or lower is a member, they need one.
	CarriedCommits = &Feature{announced: true}
	// Searches are reads with OR or with a ranking by words. While a peer of format 11 or lower is a member, they are refused.
	Searches = &Feature{announced: true}
	// Briefs are ranked reads that return only keys and scores, or that search several partitions. While a peer lacks them, replicas send
	// whole rows, and each partition is searched by a read of its own.
	Briefs = &Feature{announced: true}
	// ManyWords are rankings by more than 256 words. While a peer lacks them, a ranking ignores the further words, and warns.
	ManyWords = &Feature{announced: true}
	// ShortPages are the paging states that only a page among tombstones has. While a peer lacks them, such a page is filled instead.
	ShortPages = &Feature{announced: true}

	// RequestTags name the client's request for which a read is made. An older peer gets the read without its tag.
	RequestTags = &Feature{protocol: 2}
	// RequestCosts report what a replica has read. The work of an older peer is not counted.
	RequestCosts = &Feature{protocol: 3}
	// LoneWrites tell a replica whether it may be the only one to get a write. An older peer gets the write without that flag.
	LoneWrites = &Feature{protocol: 4}
	// ShortHeaders give only the differences from the previous message of a frame. An older peer gets and sends headers of a fixed size.
	ShortHeaders = &Feature{protocol: 5}

	// ClockReports let nodes compare their clocks. For a peer of format 5 or lower, wall clocks decide the order of events.
	ClockReports = &Feature{refusals: unserved, withClockReports: true}
	// RoundsEndAtTruncate means that no Paxos round outlasts a TRUNCATE. With a peer of format 5 or lower, replicas refuse older ballots.
	RoundsEndAtTruncate = &Feature{withClockReports: true}
	// PaxosRead reads in the prepare phase. With a peer of format 5 or lower, a round reads after the prepare, and always proposes.
	PaxosRead = &Feature{refusals: unserved, withClockReports: true}
	// SiftedHints are checked by their sender. A peer of format 5 or lower gets the hint with its time, and checks it itself.
	SiftedHints = &Feature{refusals: unserved}
	// ReadParts reads many ranges in one request. A peer of format 5 or lower is asked for each range separately.
	ReadParts = &Feature{refusals: unserved}
	// Relays forward a write within a data center. A peer of format 5 or lower is never chosen as the forwarder.
	Relays = &Feature{refusals: unserved}
	// Surveys return the checksums of many ranges. With a peer of format 5 or lower, a repair compares the whole range in small steps.
	Surveys = &Feature{refusals: unserved}
	// NewestTimestamps let a transaction ask its voters for their highest timestamp. With an older voter, it takes its ballot's time.
	NewestTimestamps = &Feature{refusals: unserved}
	// Inspections answer the questions of the console and of nodetool checkup. An older peer is shown as running an earlier version.
	Inspections = &Feature{refusals: []Phrase{Unserved, UnknownQuestion}}
	// ViewChecks compare a materialized view with its table. While a peer of format 13 or lower is a member, no view is checked.
	ViewChecks = &Feature{refusals: unserved}
	// PurgeMarks record which tombstones a node has purged. Beside a peer of format 11 or lower, a damaged replica sets aside all rows that
	// only it has.
	PurgeMarks = &Feature{refusals: unserved}
)

// Peer is what the caller has seen of a peer. The zero value of a field means that nothing speaks against the peer.
type Peer struct {
	// Protocol is the version on which the handshake has agreed.
	Protocol uint8
	// Refusal is the text with which the peer has refused a request for the feature.
	Refusal string
	// Unannounced is set if the peer's gossip, or its answer to a discovery, does not name the feature.
	Unannounced bool
	// NoClockReports is set if the peer has refused ClockReports.
	NoClockReports bool
}

// Supports reports whether a peer may have a feature.
func Supports(p Peer, f *Feature) bool {
	for _, phrase := range f.refusals {
		if phrase.In(p.Refusal) {
			return false
		}
	}
	lacks := p.Protocol != 0 && p.Protocol < f.protocol || p.Unannounced && f.announced || p.NoClockReports && f.withClockReports
	return !lacks
}
