#!/usr/bin/env bash
# Checks docs/alerts.yaml with promtool. Without a promtool on the PATH, it needs Debian's apt-get.
set -euo pipefail
cd "$(dirname "$0")"
cache=$PWD/../.cache/alerts
PATH=$PATH:$cache/usr/bin
if ! command -v promtool >/dev/null; then
	apt=(-qq -o Dir::State::Lists="$cache/lists" -o Dir::Cache="$cache/apt")
	mkdir -p "$cache/lists/partial" "$cache/apt"
	apt-get "${apt[@]}" update
	# Older releases have promtool in the package prometheus.
	(cd "$cache" && { apt-get "${apt[@]}" download promtool 2>/dev/null || apt-get "${apt[@]}" download prometheus; } && dpkg -x prom*.deb .)
fi
for series in $(sed -n '/^## What to watch/,/^## Dashboards/p' ../../docs/metrics.md | cut -s -d'|' -f2 | grep -oE '(helenus|cassandra)_[a-z_]+'); do
	grep -qw "$series" ../../docs/alerts.yaml || { echo "docs/alerts.yaml has no rule for $series" >&2; exit 1; }
done
promtool check rules ../../docs/alerts.yaml
promtool test rules cases.yaml
