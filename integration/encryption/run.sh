#!/usr/bin/env bash
# make encryption: installs Vault from conda-forge, Debian's age and PyPI's cryptography into .cache, and lets them and a real Cassandra judge
# the encrypted files. Needs Linux with apt-get, micromamba, Python 3, Java 17 and Maven. A vault or an age on the PATH is used as it is.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
cache=$(cd ../.. && pwd)/.cache/encryption
mkdir -p "$cache"
export PATH=$cache/python/bin:$PATH:$cache/vault/bin:$cache/age/usr/bin
command -v vault >/dev/null || micromamba create -q -y -p "$cache/vault" -c conda-forge vault
if ! command -v age >/dev/null; then
	# The package is only unpacked, with lists of its own, so that no root is needed.
	apt=(-qq -o Dir::State::Lists="$cache/lists" -o Dir::Cache="$cache/apt")
	mkdir -p "$cache/lists/partial" "$cache/apt"
	(cd "$cache" && apt-get "${apt[@]}" update && apt-get "${apt[@]}" download age && dpkg -x age_*.deb age)
fi
"$cache/python/bin/python" -c 'import cryptography' 2>/dev/null || { python3 -m venv "$cache/python" && "$cache/python/bin/pip" install -q cryptography; }
export JUDGE_CASSANDRA=$PWD/../oracle/cassandra
[ "$("$JUDGE_CASSANDRA" status)" = running ] || trap '"$JUDGE_CASSANDRA" stop' EXIT
go test -tags outside -count=1 -timeout 30m -v -skip 'TestRealStores|TestSameKeysAsBoto' "$@" .
