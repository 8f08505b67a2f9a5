package cql

// Nearest returns the candidate with the smallest edit distance to the given name. A candidate counts only if it needs at most three
// edits, and at most half as many edits as the name has bytes. If no candidate counts, the result is "".
func Nearest(name string, names []string) string {
	best, least := "", min(3, len(name)/2)
	for _, n := range names {
		if d := EditDistance(name, n, least+1); d < least || d == least && (best == "" || n < best) {
			best, least = n, d
		}
	}
	return best
}

// EditDistance returns the edit distance of a and b, capped at the given limit.
func EditDistance(a, b string, limit int) int {
	if len(a)-len(b) >= limit || len(b)-len(a) >= limit {
		return limit
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		prev := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := prev
			if a[i] != b[j] {
				cost = min(prev, row[j], row[j+1]) + 1
			}
			prev, row[j+1] = row[j+1], cost
		}
	}
	return min(row[len(b)], limit)
}
