#!/usr/bin/env bash
# Runs the load generator against a fresh three-node Capstan with custom settings.
#
#   deploy/bench/run.sh [HARNESS] LABEL CASES [OPTION...]
#
#   HARNESS  a directory with an external load generator (bench.sh) to use instead
#   LABEL    the name of the results
#   CASES    GET_PERCENT:VALUE_BYTES:uniform|zipf:IN_FLIGHT[@RATE],...
#   OPTION   for the load generator, such as --load 100 --warmup 60 --prop level=session
#
# Environment:
#   SHARDS           the number of STRONG shards (1)
#   HEAP             the heap of each server (1g)
#   BASE_PORT        the first port (7400)
#   SET              more options for kv up, such as "--set raft-read-mode=barrier"
#   KEYSPACE_CREATE  arguments of kv keyspace create, such as "grouped --mode eventual"
#   DATA             the directory for the cluster (${TMPDIR:-/tmp}/kv-bench)
#   OUT              the file that results are appended to ($DATA/results.jsonl)
#   PRIO             the nice value of the servers' autogroups, if permitted; 0 leaves it
#                    unchanged (0; with HARNESS, -8)
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source-path=SCRIPTDIR
{
  . "$here/lib/build.sh"
  . "$here/lib/measure.sh"
  . "$here/lib/processes.sh"
  . "$here/stores/capstan.sh"
}

harness='' priority=${PRIO:-0}
if [ -x "${1:-.}/bench.sh" ]; then
  harness=$(cd "$1" && pwd) priority=${PRIO:--8}
  shift
fi
if [ $# -lt 2 ]; then
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

data=${DATA:-${TMPDIR:-/tmp}/kv-bench}
base_port=${BASE_PORT:-7400}
out=${OUT:-$data/results.jsonl}
read -ra settings <<<"${SET:-}"
read -ra keyspace <<<"${KEYSPACE_CREATE:-}"
mkdir -p "$data"
work=$(mktemp -d "$data/run.XXXXXX")
cluster=$data/capstan
rm -rf "$cluster"
mkdir "$cluster"
trap 'stop_cluster; rm -rf "$work"' EXIT

build_harness
side=candidate
build_capstan "$side"
start_capstan --strong-shards "${SHARDS:-1}" "${settings[@]}"
[ ${#keyspace[@]} = 0 ] || kv keyspace create "${keyspace[@]}"
for pid in $(server_pids); do
  [ "$priority" = 0 ] || { echo "$priority" >"/proc/$pid/autogroup"; } 2>/dev/null || true
done
generate_load "$1" "$2" "$out" --prop "seeds=$(addresses '' "$base_port")" "${@:3}"
say "the results are in $out"
