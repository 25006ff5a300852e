# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# A MongoDB replica set of three. Its cache holds the whole data set. It collects no diagnostic data
# and logs no slow requests, because both would cost it CPU time.

start_mongodb() {
  local i
  [ -z "${running:-}" ] || return 0
  require_free_ports "$base_port" $((base_port + 1)) $((base_port + 2))
  for i in 1 2 3; do
    start_node "$i" mongod --replSet bench --dbpath . --bind_ip 127.0.0.1 --port $((base_port + i - 1)) \
      --nounixsocket --wiredTigerCacheSizeGB 1 --oplogSize 2048 --quiet --slowms 60000 \
      --setParameter diagnosticDataCollectionEnabled=false --setParameter shutdownTimeoutMillisForSignaledShutdown=0
  done
  await all_logged 'Waiting for connections'
  "$java" -XX:TieredStopAtLevel=1 -cp "$(class_path mongodb)" bench.mongodb.ReplicaSet \
    "$(addresses '' "$base_port")" || fail 1 "MongoDB's replica set did not start; see above"
}
