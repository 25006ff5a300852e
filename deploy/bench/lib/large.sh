# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # Variables are shared with the other files that large sources.
# The clusters, data sets and probes of deploy/bench/large. Nodes are named by their number.

# new_cluster [KV_UP_OPTION...]: replaces the cluster with an empty one of the build $side.
new_cluster() {
  stop_cluster
  rm -rf "$cluster"
  mkdir -p "$cluster"
  start_capstan "$@"
}

has_setting() {
  [[ $(kv server --help 2>&1) == *"$1"* ]]
}

# send KEYSPACE OPTION...: runs the load generator. The keyspace "one" is used at quorum ONE.
send() {
  local options=(--keys "$keys" --prop "keyspace=$1" --prop "seeds=$(addresses '' "$base_port")")
  [ "$1" = strong ] || options+=(--prop level=eventual --prop "quorum=${1/eventual/majority}")
  run_generator --label "$1" --out "$cluster/$1.jsonl" "${options[@]}" "${@:2}"
}

# field KEYSPACE NAME: prints a number from each window that send has measured.
field() {
  sed "s/.*\"$2\":\([0-9]*\).*/\1/" "$cluster/$1.jsonl"
}

backup_of() {
  echo "$data/loaded/backup-${baseline:0:8}-$1-$2"
}

# prepare MODE ROWS: creates a backup of that many rows, unless an earlier run has.
prepare() {
  local side=baseline
  [ ! -d "$(backup_of "$@")" ] || return 0
  new_cluster --strong-shards 1
  send "$1" --keys "$2" --load 1000
  kv backup create "$work/backup" >/dev/null
  mkdir -p "$data/loaded"
  publish "$work/backup" "$(backup_of "$@")"
}

# restore MODE ROWS KEYSPACE [OPTION...]
restore() {
  say "restoring $2 rows into $3 of the $side"
  kv backup restore "$(backup_of "$1" "$2")" --keyspace "$1" --as "$3" "${@:4}"
}

# timed COMMAND...: runs a command and sets $millis.
timed() {
  local start
  start=$(date +%s%3N)
  "$@"
  millis=$(($(date +%s%3N) - start))
  say "$1 took $millis ms"
}

# report WORK RESULT REFERENCE ITS_RESULT
report() {
  echo "| $1 | $2 | $3 | $4 | $(awk "BEGIN { if ($4 > 0) printf \"%.2f\", $2 / $4 }") |" |
    tee -a "$work/report"
}

# admin_get NODE PATH
admin_get() {
  curl -fs --noproxy '*' --max-time 30 "http://127.0.0.1:$((base_port + 199 + $1))/$2"
}

is_ready() {
  admin_get "$1" ready >/dev/null
}

# has_rows NODE MODE: succeeds if the node's store has about the size of the data set.
has_rows() {
  [ "$(du -sk "$cluster/n$1/data/$2" 2>/dev/null | cut -f1)" -gt $((keys / 2)) ]
}

# metric NODE NAME: prints the sum of a metric's series, and fails if it has none.
metric() {
  admin_get "$1" metrics |
    awk "/^$2[ {]/ { sum += \$NF; found = 1 } END { printf \"%.0f\", sum; exit !found }"
}

# metric_is NODE NAME VALUE
metric_is() {
  local value
  value=$(metric "$1" "$2") && [ "$value" = "$3" ]
}

# has_grown NAME MINIMUM: succeeds if a counter's sum over all nodes has reached the minimum.
has_grown() {
  [ $(($(metric 1 "$1") + $(metric 2 "$1") + $(metric 3 "$1"))) -ge "$2" ]
}

# kilobytes_read NODE...: counts all read calls, including those that the page cache serves.
kilobytes_read() {
  local node
  for node; do cat "/proc/$(<"$cluster/n$node/pid")/io"; done |
    awk '/^rchar/ { sum += $2 } END { printf "%.0f", sum / 1000 }'
}

# Waits for a period of five seconds in which the nodes read less than a megabyte.
await_quiet() {
  await is_quiet
}

# Index builds and compactions would slow the start of a run, and so flatter its end.
await_settled() {
  local deadline=$((SECONDS + 600))
  until is_quiet && ! has_grown capstan_eventual_unindexed_slices 1; do
    [ $SECONDS -lt $deadline ] || fail 1 "the nodes are still busy after ten minutes"
  done
}

is_quiet() {
  local before
  before=$(kilobytes_read 1 2 3)
  sleep 5
  [ $(($(kilobytes_read 1 2 3) - before)) -lt 1000 ]
}

peak_mib() {
  local pid
  for pid in $(server_pids); do awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$pid/status"; done |
    sort -n | tail -n 1
}

# Prints the heap, RocksDB's share and the 512 MiB that a node allows for the JVM's overhead.
limit_mib() {
  echo $((($(metric 1 capstan_jvm_heap_max_bytes) + $(metric 1 capstan_storage_memory_max_bytes)) / 1048576 + 512))
}
