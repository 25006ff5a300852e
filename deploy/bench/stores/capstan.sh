# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# Capstan, as kv up starts it. $side names the build in $work that provides servers and client.

# Without a usable cache, kv does not write a class archive in the background during a measurement.
kv() {
  XDG_CACHE_HOME=/dev/null KV_HOME=$cluster "$work/$side/kv" "$@"
}

# addresses PREFIX FIRST_PORT
addresses() {
  echo "${1}127.0.0.1:$2,${1}127.0.0.1:$(($2 + 1)),${1}127.0.0.1:$(($2 + 2))"
}

# start_capstan [KV_UP_OPTION...]
start_capstan() {
  use_client "$side" capstan
  [ -z "${running:-}" ] || return 0
  kv up --base-port "$base_port" --heap "${HEAP:-1g}" "$@" >"$cluster/up.log" 2>&1 ||
    fail 1 "Capstan did not start: $(<"$cluster/up.log")"
  # A long run must keep its shard count. Releases 1 and 2 have no policy.
  kv admin shard policy off >/dev/null 2>&1 || true
}

# choose_jvm_options JAVA: sets $jvm_options for another store's servers to those of the candidate's
# nodes, or only to the heap size if $defaults is set.
choose_jvm_options() {
  local options="-Xms${HEAP:-1g} -Xmx${HEAP:-1g}"
  [ -n "$defaults" ] || options=$("$1" -XX:TieredStopAtLevel=1 -cp "$work/candidate/lib/*" \
    "$bench/harness/src/main/java/bench/capstan/NodeOptions.java" "${HEAP:-1g}")
  read -ra jvm_options <<<"$options"
  say "JVM options: ${jvm_options[*]}"
}

# use_keyspace NAME [OPTION...]: creates the keyspace unless a reused cluster has it.
use_keyspace() {
  data_set=$1
  [ -e "$cluster/created-$1" ] || kv keyspace create "$@" ${tagged:+--hash-tags} >/dev/null
  touch "$cluster/created-$1"
}

measure_capstan() {
  [[ -z $tagged || -n ${data_set:-} ]] || use_keyspace tagged
  measure "$@" ${sustained:+--metrics "$(addresses http:// $((base_port + 200)))"} \
    --prop "keyspace=${data_set:-strong}" --prop "seeds=$(addresses '' "$base_port")"
}

run_strong() {
  start_capstan
  measure_capstan strong "$raft_cases"
}

run_limited() {
  start_capstan
  use_keyspace limited --max-bytes 1TiB --max-rate 10000000
  measure_capstan limited put:256,get:256
}

# run_sharded SHARDS
run_sharded() {
  start_capstan --strong-shards "$1"
  measure_capstan "strong-$1" put:256,get:256
}

# run_collector g1|serial|z: runs a single node, because the pauses of nodes that share CPUs prolong
# each other. All collectors get the other options of kv up on a small machine.
run_collector() {
  local seed=127.0.0.1:$base_port options=("-XX:+Use${1^}GC") option
  JAVA_TOOL_OPTIONS=-XX:ActiveProcessorCount=2 choose_jvm_options "$java" 2>/dev/null
  for option in "${jvm_options[@]}"; do
    [[ $1 != serial && $option =~ SerialGC|NewRatio|Tenuring ]] || options+=("$option")
  done
  KV_JAVA_OPTS="${options[*]} ${KV_JAVA_OPTS:-}" start_node 1 "$work/$side/kv" server --cluster-id=bench \
    --node-id=n1 "--initial-nodes=n1=$seed" --replication=1 --directory=data "--port=$base_port" \
    "--raft-port=$((base_port + 100))" "--admin-port=$((base_port + 200))"
  await kv admin shard policy off --server "$seed"
  use_client "$side" capstan
  measure "gc-$1" 50:256,95:4096@20000 --prop "seeds=$seed" --prop level=session
}

# start_relay MILLISECONDS: relays the nodes' ports from 127.0.0.2, and adds the measured round trip
# to the results.
start_relay() {
  local log=$cluster/relay.log offset ports=()
  for offset in {0..2} {100..102}; do ports+=($((base_port + offset))); done
  require_free_ports "${ports[@]}"
  "$java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmn16m -cp "$(harness_path)" \
    bench.DelayRelay "$1" "${ports[@]}" >"$log" 2>&1 &
  echo $! >"$cluster/relay.pid"
  until grep -qs '^rtt_us ' "$log"; do
    is_alive $! || fail 1 "the relay did not start: $(<"$log")"
    sleep 0.2
  done
  tags+=",\"rtt_us\":$(sed -n 's/^rtt_us //p' "$log")"
}

# run_distant MILLISECONDS: the nodes advertise localhost, which their own hosts file resolves to
# the relay. The client and kv up resolve it as usual, so only traffic between nodes is delayed.
run_distant() {
  local list=put:1,put:64
  [ -n "$harness" ] || list+=,put:4096@2000
  start_relay "$1"
  printf '127.0.0.2 localhost\n127.0.0.1 %s\n' "$HOSTNAME" >"$cluster/hosts"
  JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} \"-Djdk.net.hosts.file=$cluster/hosts\"" \
    KV_JAVA_OPTS="${KV_JAVA_OPTS:-} -Djdk.net.hosts.file=/etc/hosts" \
    start_capstan --host localhost --set listen=127.0.0.1 --set advertise=localhost
  keys=${keys:-10000}
  measure_capstan "strong-$1ms" "$list"
}

# A long warm-up would be wasted, because each kill replaces a warm node with a cold one.
run_failover() {
  start_capstan
  limit_warm_up 10
  XDG_CACHE_HOME=/dev/null "$java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
    --enable-native-access=ALL-UNNAMED -cp "$(class_path "$side"):$(harness_path)" \
    bench.capstan.Failover "$work/$side/kv" "$cluster" "$(addresses '' "$base_port")" \
    "$warm_up" "$kills" | record
}

run_session() {
  start_capstan
  measure_capstan session get:256,95:256 --prop level=session
}

run_local() {
  start_capstan
  measure_capstan local get:256 --prop level=eventual
}

# run_eventual [majority|one|interval]...: measures these variants, or all, on one cluster.
run_eventual() {
  local variant
  [ $# -gt 0 ] || set -- majority one interval
  start_capstan
  for variant in "$@"; do
    local quorum=$variant list=$quorum_cases options=(quorums)
    [ "$variant" != interval ] || quorum=majority list=put:256 options=(interval --sync-interval 1000)
    use_keyspace "${options[@]}" --mode eventual
    measure_capstan "eventual-$variant" "$list" --prop level=eventual --prop "quorum=$quorum"
  done
}

run_etcd_api() {
  start_capstan --etcd-port $((base_port + 300))
  measure_by_jetcd etcd-api "$(addresses http:// $((base_port + 300)))"
}

# A bare gRPC stream in one process: the ceiling for gets.
run_echo() {
  local rate
  limit_warm_up 20
  rate=$("$java" -cp "$work/$side/lib/*" \
    "$bench/harness/src/main/java/bench/reference/Reference.java" echo "$warm_up" "$seconds")
  printf '{"label":"echo","mix":"get","c":256,"dist":"uniform","ops_s":%d}\n' "$rate" | record
}
