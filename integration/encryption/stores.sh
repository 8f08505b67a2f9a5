#!/usr/bin/env bash
# make stores: installs MinIO from conda-forge and Azurite from npm into .cache, and runs one suite of backups against a directory and
# both servers. It also compares the credentials of Helenus with those of boto3 from PyPI.
# Needs Linux, micromamba, Node.js and Python 3. A minio or an azurite-blob on the PATH is used as it is.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
cache=$(cd ../.. && pwd)/.cache/stores
export PATH=$cache/python/bin:$PATH:$cache/minio/bin:$cache/azurite/node_modules/.bin
command -v minio >/dev/null || micromamba create -q -y -p "$cache/minio" -c conda-forge minio-server
command -v azurite-blob >/dev/null || npm install --silent --ignore-scripts --no-audit --prefix "$cache/azurite" azurite@3
"$cache/python/bin/python" -c 'import boto3' 2>/dev/null || { python3 -m venv "$cache/python" && "$cache/python/bin/pip" install -q boto3; }
go test -vet=off -tags outside -count=1 -timeout 30m -v -run 'TestRealStores|TestSameKeysAsBoto' "$@" .
