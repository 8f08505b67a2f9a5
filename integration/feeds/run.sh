#!/usr/bin/env bash
# make feeds: fetches the jars of Kafka and Debezium into .cache, and lets them judge the change feeds and their page. Needs Java 17 and Maven.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
cache=$(cd ../.. && pwd)/.cache
export KAFKA_JARS=$cache/kafka
[ "$KAFKA_JARS/.complete" -nt pom.xml ] || {
	rm -rf "$KAFKA_JARS"
	mvn -q -B -Dmaven.repo.local="$cache/m2" dependency:copy-dependencies -DoutputDirectory="$KAFKA_JARS"
	touch "$KAFKA_JARS/.complete"
}
# make versions names an earlier release, and needs only its upgrade.
[ -z "${EARLIER_BIN-}" ] || exec go test -tags outside -count=1 -timeout 30m -v -run TestUpgrade .
go test -tags outside -count=1 -timeout 45m -v -skip TestUpgrade "$@" .
go test -count=1 -timeout 30m -v -run TestPages/feeds ../pages
