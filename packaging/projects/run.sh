#!/usr/bin/env bash
# Installs the packages from their files into copies of the projects beside this script, and runs the projects' tests. The copies lie
# outside the checkout, and have no Go in their path.
#
#   run.sh FOLDER MODE PROJECT...
#
# FOLDER holds the files of make packages or make release. A PROJECT is python, node, java or spring. MODE is one of these:
#   quick   one test with a ring and a real driver, as in CI
#   whole   all tests, the checks of the package's metadata and types, and the times of 100 starts
#   starts  only the times of 100 starts
#   suite   a small test suite on Helenus and on a real Cassandra (only for python)
set -euo pipefail
if [ $# -lt 3 ] || ! [[ $2 =~ ^(quick|whole|starts|suite)$ ]]; then
  sed -n '2,11p' "$0" >&2
  exit 2
fi
here=$(cd "$(dirname "$0")" && pwd) files=$(cd "$1" && pwd) mode=$2
shift 2
root=$here/../..
platform=$(go env GOHOSTOS)-$(go env GOHOSTARCH)
version=$(sed -n 's/^const version = "\(.*\)"$/\1/p' "$root/cmd/helenus/version.go")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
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

test_python() {
  python3 -m venv venv
  PATH=$PWD/venv/bin:$PATH
  pip install -q --no-compile -r requirements.txt
  pip install -q --no-index --find-links "$files" helenus
  case $mode in
    quick) pytest -q test_ring.py ;;
    starts) python starts.py ;;
    suite) python suite.py "$root/integration/oracle/cassandra" ;;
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
    quick) vitest run ring ;;
    starts) node starts.cjs ;;
    whole)
      npm install --loglevel error --ignore-scripts --no-audit --no-fund publint@0.3.25 typescript@6.0.3
      npm ci --loglevel error --ignore-scripts --no-audit --no-fund # the lock file must lead to the program too
      vitest run --exclude 'failing/**'
      for package in "$files"/helenus-*-npm*.tgz; do publint --strict "$package"; done
      tsc
      npx --no-install helenus version
      node starts.cjs
      ;;
  esac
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
    quick) maven compiler:testCompile surefire:test -Dtest=RingTest ;;
    starts) maven test -Dtest=StartsTest ;;
    whole) maven test ;;
  esac
}

test_spring() {
  install_jars
  maven test
}

hide_go
for project; do
  if [ "$mode" = suite ] && [ "$project" != python ]; then
    echo "only the project python has the mode suite" >&2
    exit 2
  fi
  cp -R "$here/$project" "$work"
  cp "$here/schema.cql" "$work/$project"
  cd "$work/$project"
  SECONDS=0
  "test_$project"
  echo "The project $project works ($SECONDS s)."
done
