#!/bin/sh
# Runs a command as it would run on a Mac: with no address but 127.0.0.1, and without root's rights. It needs Linux and ip.
# Within the namespaces the caller's files belong to the user 1000.
set -eu
exec unshare --net --map-root-user sh -ec '
	ip link set lo up
	ip address del 127.0.0.1/8 dev lo
	ip address add 127.0.0.1/32 dev lo
	exec unshare --map-user=1000 --map-group=1000 "$@"' sh "$@"
