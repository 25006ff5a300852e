# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # Variables are shared with the other files that compare sources.
# The stores that show what expiry, compaction and writes across shards cost.

# By default, an EVENTUAL row stays for minutes after it has expired. These settings make that 3.2 s.
prompt_removal=(--set eventual-purge-start-delay=0 --set eventual-purge-after=1s
  --set timeout-request-max=3s --set eventual-clock-skew-max=100ms)

# Deletes the files of a stopped cluster, also with --reuse.
empty_cluster() {
  find "$cluster" -mindepth 1 -maxdepth 1 ! -name port -exec rm -rf {} +
}

# run_expiry strong|eventual: rows expire whether or not it is their cluster's turn, so a cluster
# runs all of its intervals at once, and then stops.
run_expiry() {
  local lines=$cluster/expiry.jsonl list=${cases:-put:256} settings=() line count=0
  local metric=capstan_raft_expired_rows_total continuous=$((3 * seconds))
  if [ "$1" = eventual ]; then
    # Rounds of tombstone GC can be a minute apart, and the backlog must be seen over several.
    metric=capstan_eventual_purged_rows_total continuous=$((15 * seconds)) settings=("${prompt_removal[@]}")
  fi
  empty_cluster
  start_capstan "${settings[@]}"
  use_keyspace expiring --mode "$1"
  choose_warm_up
  generate_load "expiry-$1" "$(expand_cases "${list/put/ttl$seconds}")" "$lines" "${warm_up_options[@]}" \
    --expiry "$metric" --windows "$intervals" --measure "$continuous" \
    --metrics "$(addresses http:// $((base_port + 200)))" \
    --prop keyspace=expiring --prop "level=$1" --prop "seeds=$(addresses '' "$base_port")"
  while read -r line; do
    tags="\"round\":$((earlier_rounds + 1 + count / 2))$side_tags" record <<<"$line"
    count=$((count + 1))
  done <"$lines"
  stop_cluster
  empty_cluster
}

# overwrite_rocksdb LABEL CASE FILE: takes the place of generate_load.
overwrite_rocksdb() {
  "$java" --enable-native-access=ALL-UNNAMED -cp "$cluster/classes:$work/candidate/lib/*:$(harness_path)" \
    bench.reference.SustainedRocks "$cluster/rows" "${keys:-100000}" "$value_bytes" "${2##*:}" "$3"
}

run_rocksdb() {
  empty_cluster
  compile "$cluster/classes" "$work/candidate/lib/*:$(harness_path)" \
    "$bench/harness/src/main/java/bench/reference/SustainedRocks.java"
  program=overwrite_rocksdb start_generator rocksdb "$(expand_cases "${cases:-put:256}")"
}

# run_increments batch|increment: ten accounts are few enough for the transfers to contend.
run_increments() {
  compile "$work/$side/adapter" "$(class_path "$side"):$(harness_path)" \
    "$bench"/harness/src/main/java/bench/increments/*.java
  start_capstan --strong-shards 3
  use_keyspace "by-$1"
  use_client "$side" increments
  keys=10
  measure_capstan "transfers-$1" transfer:64 --prop "accounts=$keys" --prop "call=$1"
}
