#!/usr/bin/env bash
# make bench-index: indexes and vector searches beside Cassandra, faiss and Lucene. Arguments go to bench. The first run downloads
# an embedding model and computes for some minutes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
cache=../.cache/index
if [ ! -f $cache/embeddings.f32 ]; then
  python3 -m venv $cache/venv
  $cache/venv/bin/pip install -q faiss-cpu huggingface_hub numpy onnxruntime 'tokenizers<1'
  $cache/venv/bin/python bench/embed.py "$(go env GOROOT)" 50200 $cache/embeddings.part
  mv $cache/embeddings.part $cache/embeddings.f32
fi
for jar in core analysis-common; do
  [ -f $cache/lucene/lucene-$jar-9.12.3.jar ] || mvn -q dependency:copy -Dartifact=org.apache.lucene:lucene-$jar:9.12.3 -DoutputDirectory=$cache/lucene
done
exec go run ./bench -index -rows 1000000 -seconds 3 -python $cache/venv/bin/python -lucene $cache/lucene "$@"
