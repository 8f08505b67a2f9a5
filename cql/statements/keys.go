package statements

const (
	// A sample is compared only if the last one is at most pairMillis old, which is usual from about 100 calls a second.
	pairMillis = 10 * SampleRate
	// The weight of earlier samples halves every 2^fadeBits milliseconds, which is about half a minute.
	fadeBits = 15
	keptKeys = 16
)

// keySamples finds hot partitions. It compares each sampled key with a random key of about the last minute, which it draws from a
// reservoir. A comparison with the key before would take a job that loads one partition after the other for a hot partition.
type keySamples struct {
	// kept holds hashes of keys. They stand for "seen" samples, and only the first "seen" of them are valid.
	kept [keptKeys]uint32
	seen uint32
	// last is the time of the last sample, in Unix milliseconds.
	last int64
	dice uint32
}

// add takes a sample, and counts its comparison in f. The first few samples lie too close together to be compared.
func (s *keySamples) add(key uint32, at int64, f *Figures) {
	s.seen >>= max(at>>fadeBits-s.last>>fadeBits, 0)
	slot := s.seen
	if s.seen++; slot >= keptKeys {
		if at-s.last <= pairMillis {
			if f.Pairs++; s.kept[s.seen%keptKeys] == key {
				f.SamePairs++
			}
		}
		s.dice = s.dice*1664525 + 1013904223
		slot = uint32(uint64(s.dice) * uint64(s.seen) >> 32)
	}
	if s.last = at; slot < keptKeys {
		s.kept[slot] = key
	}
}
