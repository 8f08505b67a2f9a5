package cql

import "fmt"

// PrettySize prints a number of bytes in the unit that fits, with three decimals from KiB on. The separator stands before
// the unit. No unit is larger than the one named largest. Source: org.apache.cassandra.utils.FBUtilities.prettyPrintMemory.
func PrettySize(n float64, separator, largest string) string {
	unit, decimals := "B", 0
	for _, next := range []string{"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"} {
		if n >= 1<<10 && unit != largest {
			n, unit, decimals = n/(1<<10), next, 3
		}
	}
	return fmt.Sprintf("%.*f%s%s", decimals, n, separator, unit)
}
