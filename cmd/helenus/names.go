package main

import "strings"

// calledAs chooses what to run by the name under which the program was called. Links to the program can thus replace Cassandra's programs.
func calledAs(name string, args []string) int {
	switch name = strings.TrimSuffix(name, ".exe"); name {
	case "cassandra":
		return cassandra(args)
	case "nodetool", "cqlsh":
		return run(append([]string{name}, args...))
	case "curl":
		return curl(args)
	case "ready-probe.sh":
		return readyProbe()
	case "nc":
		return netcat(args)
	}
	if tool, ok := sstableTools[name]; ok {
		return tool.run(name, args)
	}
	return run(args)
}
