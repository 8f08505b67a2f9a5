#!/bin/sh
# Fetches the dashboards into DASHBOARDS, unless they are there, and runs the tests.
set -eu
export DASHBOARDS="${DASHBOARDS:-$PWD/../.cache/dashboards}"
fetch() { # repository, commit, folder
	[ -d "$DASHBOARDS/$3" ] && return
	git init -q "$DASHBOARDS"
	git -C "$DASHBOARDS" fetch -q --depth 1 "https://github.com/$1" "$2"
	git -C "$DASHBOARDS" checkout -q FETCH_HEAD -- "$3"
}
fetch instaclustr/cassandra-exporter aa129bff8566fe1d84bf78f0e9dd105448562e3f grafana/instaclustr
fetch grafana/jsonnet-libs 6da2b4b82e73d1918023586430e00c7ab56976fd apache-cassandra-mixin/dashboards_out
exec go test -count=1 -v "$@"
