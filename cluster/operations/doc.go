// Package operations defines what the parts of a node exchange with operators: the arguments of their commands, their reports, and the
// errors for nodetool. The JSON names of these types are part of the admin API.
//
// The package lies below the parts, and imports only cluster/ring from its layer. Package admin lies above them, and serves the verbs.
package operations
