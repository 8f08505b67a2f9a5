package main

import (
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/earlystop"
	"github.com/helenusdb/helenus/cmd/helenus/internal/probe"
	"github.com/helenusdb/helenus/cmd/helenus/internal/sstablecmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
)

// calledAs chooses what to run by the name under which the program was called. Links to the program can thus replace Cassandra's programs.
func calledAs(name string, args []string) int {
	name = strings.TrimSuffix(name, ".exe")
	if !servesNode(name, args) {
		earlystop.End()
	}
	switch name {
	case "cassandra":
		return startcmd.RunAsCassandra(args, run)
	case "nodetool", "cqlsh":
		return run(append([]string{name}, args...))
	case "curl":
		return probe.Curl(args)
	case "ready-probe.sh":
		return probe.Ready()
	case "nc":
		return probe.Netcat(args)
	}
	if tool, ok := sstablecmd.Tools[name]; ok {
		return tool.Run(name, args, run)
	}
	return run(args)
}

// servesNode reports whether a call is for a command of the package startcmd. Those call earlystop.End themselves.
func servesNode(name string, args []string) bool {
	if name == "helenus" && len(args) > 0 {
		return args[0] == "start" || args[0] == "cassandra"
	}
	return name == "cassandra"
}
