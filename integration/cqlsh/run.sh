#!/usr/bin/env bash
# make cqlsh: installs the real cqlsh and compares helenus cqlsh with it. With -copy ROWS, -bulk ROWS, -many ROWS or -fields N it needs no Cassandra.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
venv=$PWD/../.cache/cqlsh
[ -x "$venv/bin/cqlsh" ] || { python3 -m venv "$venv" && "$venv/bin/pip" install -q -r clients/cqlsh/requirements.txt; }
if [ $# = 0 ]; then
  [ "$(oracle/cassandra status)" = running ] || trap 'oracle/cassandra stop' EXIT
  set -- -cassandra "$(oracle/cassandra start | tail -1)"
fi
go run ./cqlsh -python "$venv/bin/cqlsh" "$@"
