#!/usr/bin/env bash
# Installs the packages from their files into copies of the projects beside this script, and runs the projects' tests. The copies lie
# outside the checkout, and have no Go in their path.
#
#   run.sh FOLDER MODE PROJECT...
#
# FOLDER holds the files of make packages or make release. A PROJECT is python, node, java or spring. It can also name another
# way to install one of the first three: uv, git (pip builds the last commit), pnpm, yarn or gradle. MODE is one of these:
#   quick   a ring and a shared database with a real driver, as in CI
#   whole   all tests, the checks of the package's metadata and types, and the times of 100 starts
#   starts  only the times of 100 starts
#   suite   100 tests on Helenus and on a real Cassandra, and the cost of a reset (only for python, node and java)
set -euo pipefail
if [ $# -lt 3 ] || ! [[ $2 =~ ^(quick|whole|starts|suite)$ ]]; then
  sed -n '2,12p' "$0" >&2
  exit 2
fi
here=$(cd "$(dirname "$0")" && pwd) files=$(cd "$1" && pwd) mode=$2
shift 2
root=$here/../..
platform=$(go env GOHOSTOS)-$(go env GOHOSTARCH)
version=$(sed -n 's/^const version = "\(.*\)"$/\1/p' "$root/cmd/helenus/version.go")
work=$(mktemp -d)
path_with_go=$PATH
cassandra=$root/integration/oracle/cassandra
export JUDGE_HOST=127.0.8.83 JUDGE_PORT=9042
trap 'rm -rf "$work"; [ "$mode" != suite ] || "$cassandra" clean' EXIT
unset HELENUS_BIN

# hide_go replaces each folder of the path that holds Go by a folder of links to its other programs.
hide_go() {
  local folders i links
  IFS=: read -ra folders <<<"$PATH"
  for i in "${!folders[@]}"; do
    [ -x "${folders[i]}/go" ] || continue
    links=$work/path-$i
    mkdir "$links"
    ln -s "${folders[i]}"/* "$links"
    rm "$links/go"
    folders[i]=$links
  done
  PATH=$(IFS=: && echo "${folders[*]}")
}

# prepare_suite writes the suite's schema, and starts a Cassandra that has it. Neither counts towards Cassandra's time.
prepare_suite() {
  echo "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};" >"$work/suite.cql"
  printf 'CREATE TABLE shop.t%d (owner int, id int, name text, PRIMARY KEY (owner, id));\n' {0..49} >>"$work/suite.cql"
  "$cassandra" clean
  "$cassandra" start
  "$root/bin/helenus" cqlsh "$JUDGE_HOST" "$JUDGE_PORT" --request-timeout 60 -f "$work/suite.cql"
}

# compare times a command that runs the suite, first on Helenus and then on Cassandra.
compare() {
  local TIMEFORMAT=%R
  cp "$work/suite.cql" .
  { time "$@" 2>&1; } 2>seconds
  { time SUITE_CASSANDRA=$JUDGE_HOST "$@" 2>&1; } 2>>seconds
  xargs <seconds | awk -v name="$project" '{ printf "The suite of %s: Helenus %.1f s, Cassandra %.1f s, ratio %.3f\n", name, $1, $2, $1 / $2 }'
}

make_venv() {
  python3 -m venv venv
  PATH=$PWD/venv/bin:$PATH
  pip install -q --no-compile "$@"
}

test_uv() {
  make_venv uv==0.14.0
  uv venv -q
  uv pip install -q -r requirements.txt
  uv pip install -q --no-cache --no-index --find-links "$files" helenus
  .venv/bin/pytest -q test_control.py
}

test_git() {
  make_venv -r requirements.txt
  PATH=$path_with_go venv/bin/pip install -q --no-cache-dir "git+file://$(cd "$root" && pwd)"
  pytest -q test_control.py
}

test_python() {
  make_venv -r requirements.txt
  pip install -q --no-index --find-links "$files" helenus
  case $mode in
    quick) pytest -q test_ring.py test_control.py ;;
    starts) python starts.py ;;
    suite)
      compare pytest -q suite.py::test_items
      pytest -q -s suite.py::test_costs
      ;;
    whole)
      pytest -q -n 2 -rP
      pip install -q --no-compile twine==7.0.0 mypy==2.4.1
      twine check --strict "$files"/*.whl
      mypy ./*.py
      helenus version
      python starts.py
      ;;
  esac
}

test_node() {
  npm install --loglevel error --ignore-scripts --no-audit --no-fund "$files/helenus-$version-npm.tgz"
  PATH=$PWD/node_modules/.bin:$PATH
  case $mode in
    quick) vitest run ring control ;;
    suite)
      compare vitest run suite --reporter dot -t items
      vitest run suite --reporter dot -t costs
      ;;
    starts) node starts.cjs ;;
    whole)
      npm install --loglevel error --ignore-scripts --no-audit --no-fund publint@0.3.25 typescript@6.0.3
      npm ci --loglevel error --ignore-scripts --no-audit --no-fund # the lock file must lead to the program too
      vitest run --exclude 'failing/**' --exclude suite.test.ts
      for package in "$files"/helenus-*-npm*.tgz; do publint --strict "$package"; done
      tsc
      npx --no-install helenus version
      node starts.cjs
      ;;
  esac
}

# add_with installs the package with another package manager into an empty project, and starts a database. The arguments are the
# manager's package and its command.
add_with() (
  file=$files/helenus-$version-npm-all.tgz
  [ -f "$file" ] || file=$files/helenus-$version-npm.tgz
  cd "$(mktemp -d "$work/manager-XXXX")"
  export XDG_CACHE_HOME=$PWD/cache XDG_DATA_HOME=$PWD/data YARN_GLOBAL_FOLDER=$PWD/data YARN_ENABLE_TELEMETRY=0 PATH=$PWD/tool/node_modules/.bin:$PATH
  npm install --loglevel error --ignore-scripts --no-audit --no-fund --prefix tool "$1"
  echo '{"name": "shop", "private": true}' >package.json
  "$2" add -D "helenus@file:$file"
  "$2" node -e 'require("helenus").start().then((db) => db.stop())'
  "$2" helenus version
)

test_pnpm() { add_with pnpm@10.34.11 pnpm; }

test_yarn() {
  add_with yarn@1.22.22 yarn
  add_with @yarnpkg/cli-dist@4.19.0 yarn
}

# maven uses a repository and a cache of its own, so that the user's own installation of the jars stays as it is.
maven() {
  XDG_CACHE_HOME=$work/cache MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" \
    mvn --batch-mode --no-transfer-progress -Dmaven.repo.local="$root/.cache/m2" -Dhelenus.version="$version" "$@"
}

install_jars() {
  rm -rf "$root/.cache/m2/io/github/helenusdb"
  for jar in "helenus-$version.jar" "helenus-$version-$platform.jar"; do
    maven -q org.apache.maven.plugins:maven-install-plugin:3.1.4:install-file -Dfile="$files/$jar"
  done
}

test_java() {
  install_jars
  case $mode in
    quick) maven compiler:testCompile surefire:test -Dtest=RingTest,ControlTest ;;
    suite)
      maven -q test -Dtest=ControlTest # compiles the suite, and fetches what runs it
      compare maven -q surefire:test -Dtest=Suite#items
      maven -q surefire:test -Dtest=Suite#costs
      ;;
    starts) maven test -Dtest=StartsTest ;;
    whole) maven test ;;
  esac
}

test_gradle() {
  XDG_CACHE_HOME=$work/cache gradle --no-daemon --console plain --gradle-user-home "$root/.cache/gradle-home" -PhelenusFolder="$files" test --tests ControlTest
}

test_spring() {
  install_jars
  maven test
}

hide_go
[ "$mode" != suite ] || prepare_suite
for project; do
  if [[ $mode =~ ^(starts|suite)$ && ! $project =~ ^(python|node|java)$ ]]; then
    echo "the project $project has no mode $mode" >&2
    exit 2
  fi
  case $project in
    uv | git) sources=python ;;
    pnpm | yarn) sources=node ;;
    gradle) sources=java ;;
    *) sources=$project ;;
  esac
  cp -R "$here/$sources" "$work/$project"
  cp -R "$here/schema.cql" "$here/migrations" "$work/$project"
  cd "$work/$project"
  SECONDS=0
  "test_$project"
  echo "The project $project works ($SECONDS s)."
done
