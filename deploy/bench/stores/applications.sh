# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# Capstan with three shards, called from blocking threads as in an application.

application_cases=get:64,95:64,put:64

# measure_web LABEL [OPTION...]: each user owns about ten keys, or more beyond 10,000 users.
measure_web() {
  local users=$(((${keys:-100000} + 9) / 10))
  use_client "$side" web
  measure_capstan "$1" "$application_cases" --prop "users=$((users < 10000 ? users : 10000))" "${@:2}"
}

run_web_strong() {
  start_capstan --strong-shards 3
  measure_web web-strong
}

run_web_eventual() {
  start_capstan --strong-shards 3
  use_keyspace quorums --mode eventual
  measure_web web-eventual
}

run_web_tls() {
  start_capstan --strong-shards 3 --secure
  use_keyspace shop
  kv user set shop --write shop >/dev/null
  (umask 077 && kv user token shop >"$cluster/token")
  measure_web web-tls --prop "ca=$cluster/certs/ca.crt" --prop "token=$cluster/token"
}

run_http() {
  start_capstan --strong-shards 3
  use_client "$side" http
  measure_capstan http "$application_cases" --prop "endpoints=$(addresses http:// $((base_port + 200)))"
}
