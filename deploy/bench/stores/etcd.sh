# shellcheck shell=bash
# etcd with its default durability: the write-ahead log is synced before each acknowledgment.

# measure_by_jetcd LABEL ENDPOINTS
measure_by_jetcd() {
  use_client etcd etcd
  keys=${keys:-20000}
  measure "$1" put:64,get:64,put:1 --prop "endpoints=$2"
}

start_etcd() {
  local i url=http://127.0.0.1
  require_free_ports {1,2,3}23{79,80}
  for i in 1 2 3; do
    # Each put creates a revision, so a long run needs compaction and more than the default 2 GiB.
    start_node "$i" etcd --name "n$i" --data-dir data --logger zap \
      --listen-client-urls "$url:${i}2379" --advertise-client-urls "$url:${i}2379" \
      --listen-peer-urls "$url:${i}2380" --initial-advertise-peer-urls "$url:${i}2380" \
      --initial-cluster "n1=$url:12380,n2=$url:22380,n3=$url:32380" \
      --quota-backend-bytes 8589934592 \
      --auto-compaction-mode revision --auto-compaction-retention 100000
  done
  await all_logged 'published local member'
}

run_etcd() {
  local url=http://127.0.0.1
  start_etcd
  measure_by_jetcd etcd "$url:12379,$url:22379,$url:32379"
}
