# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# RheaKV (SOFAJRaft and RocksDB), configured in RheakvNode.

run_rheakv() {
  local i port=8181 nodes
  [ -z "$defaults" ] || port=8184
  nodes=$(addresses '' $port)
  require_free_ports $port $((port + 1)) $((port + 2))
  choose_jvm_options "$java"
  for i in 1 2 3; do
    mkdir -p "$cluster/n$i"/{db,raft}
    start_node "$i" "$java" "${jvm_options[@]}" \
      --add-opens=java.base/{java.lang,java.util,java.nio,sun.nio.ch}=ALL-UNNAMED \
      -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
      -cp "$(class_path rheakv)" bench.rheakv.RheakvNode $((port + i - 1)) "$cluster/n$i" "$nodes"
  done
  await all_logged 'node is ready'
  use_client rheakv rheakv
  measure "rheakv$defaults" "$raft_cases" --prop "nodes=$nodes"
}
