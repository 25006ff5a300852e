# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# A Valkey primary with two replicas, which sync every write or once per second.

replicas_are_online() {
  [ "$(valkey-cli -p "$1" info replication | grep -c state=online)" = 2 ]
}

# start_valkey FIRST_PORT APPENDFSYNC
start_valkey() {
  local i replica=()
  require_free_ports "$1" $(($1 + 1)) $(($1 + 2))
  for i in 1 2 3; do
    start_node "$i" valkey-server --bind 127.0.0.1 --port $(($1 + i - 1)) --save '' \
      --appendonly yes --appendfsync "$2" --hz 500 "${replica[@]}"
    replica=(--replicaof 127.0.0.1 "$1")
  done
  await replicas_are_online "$1"
  use_client valkey valkey
  limit_warm_up 10
}

run_valkey() {
  start_valkey 16371 always
  measure valkey "$quorum_cases" --prop port=16371
}

run_valkey_interval() {
  start_valkey 16374 everysec
  measure valkey-interval put:256 --prop port=16374 --prop wait=memory
}
