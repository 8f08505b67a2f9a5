package cql

import "fmt"

// PrettySize formats a number of bytes in a fitting unit. Sizes of 1 KiB or more get three decimals. The string "separator" goes between
// the number and the unit. The string "largest" is the largest unit that may be used, such as "GiB". Source:
// org.apache.cassandra.utils.FBUtilities.prettyPrintMemory.
func PrettySize(n float64, separator, largest string) string {
	unit, decimals := "B", 0
	for _, next := range []string{"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"} {
		if n >= 1<<10 && unit != largest {
			n, unit, decimals = n/(1<<10), next, 3
		}
	}
	return fmt.Sprintf("%.*f%s%s", decimals, n, separator, unit)
}
