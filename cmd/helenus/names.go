package main

import "strings"

// calledAs dispatches on the program's name, so that links can stand in for Cassandra's programs and its image's entry
// point.
func calledAs(name string, args []string) int {
	switch name = strings.TrimSuffix(name, ".exe"); name {
	case "nodetool", "cassandra", "cqlsh":
		return run(append([]string{name}, args...))
	case "docker-entrypoint.sh", "entrypoint.sh", "run.sh": // the last two are Bitnami's
		return entrypoint(args)
	case "curl":
		return curl(args)
	case "ready-probe.sh":
		return readyProbe()
	case "nc":
		return netcat(args)
	}
	return run(args)
}
