#!/usr/bin/env bash
# make medusa: installs cassandra-medusa once, below .cache, and runs TestMedusa with it. HELENUS_MEDUSA names another
# installation's program.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
if [ -z "${HELENUS_MEDUSA:-}" ]; then
  venv=$(cd ../.. && pwd)/.cache/medusa
  export HELENUS_MEDUSA=$venv/bin/medusa
  if [ ! -x "$HELENUS_MEDUSA" ]; then
    "${PYTHON:-python3}" -m venv "$venv"
    "$venv/bin/pip" install --quiet cassandra-medusa==0.31.0
  fi
fi
exec go test -tags outside -count=1 -timeout 30m -run TestMedusa -v .
