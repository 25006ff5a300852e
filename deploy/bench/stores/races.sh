# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # Variables are shared with the other files that compare sources.
# YCSB's own client, and transfers between accounts, against Capstan, MongoDB and Cassandra.

# The workloads that insert records run last, as YCSB recommends.
ycsb_cases=ycsb-a:64,ycsb-b:64,ycsb-c:64,ycsb-f:64,ycsb-d:64,ycsb-e:64

# build_race STORE: compiles what the store needs besides Capstan's client libraries.
build_race() {
  local peer=${1#*-} build
  case $1 in
    ycsb-mongodb | ycsb-cassandra)
      build_peer "$peer"
      compile "$work/$peer/adapter" "$(class_path "$peer"):$(class_path ycsb):$(harness_path)" \
        "$bench/peers/src/main/java/bench/ycsb/$peer"/*.java
      ;;
    transfers-mongodb) build_peer mongodb ;;
    transfers-strong)
      for build in candidate ${baseline:+baseline}; do
        compile "$work/$build/adapter" "$(class_path "$build"):$(harness_path)" \
          "$bench"/harness/src/main/java/bench/transfers/*.java
      done
      ;;
  esac
}

# use_binding BUILD CLASS PROPERTY...: selects YCSB's client, and sets $ycsb_properties. The client
# has enough threads for every case.
use_binding() {
  local threads
  threads=$(grep -oE '[0-9]+' <<<"64,$cases" | sort -n | tail -n 1)
  use_client ycsb ycsb
  ADAPTER_CP+=:$(class_path "$1")
  ycsb_properties=("binding=$2" "threadcount=$threads" "recordcount=${keys:-100000}"
    "fieldlength=$value_bytes" "${@:3}")
}

# use_capstan_binding strong|eventual
use_capstan_binding() {
  use_keyspace "ycsb-$1" --mode "$1"
  use_binding "$side" io.capstan.ycsb.CapstanDb "table=ycsb-$1" "capstan.level=$1" \
    "capstan.seeds=$(addresses '' "$base_port")"
}

# measure_ycsb LABEL [DEFAULT_CASES]
measure_ycsb() {
  measure "$1" "${2:-$ycsb_cases}" "${ycsb_properties[@]/#/--prop=}"
}

# run_ycsb strong|strong-1|eventual|mongodb|cassandra|start
run_ycsb() {
  case $1 in
    start)
      run_new_cluster
      return
      ;;
    strong | eventual) start_capstan --strong-shards 3 ;;
    strong-1) start_capstan ;;
    mongodb) start_mongodb ;;
    cassandra) start_cassandra_ring ;;
  esac
  case $1 in
    mongodb | cassandra) use_binding "$1" "bench.ycsb.$1.${1^}Binding" "seeds=$(addresses '' "$base_port")" ;;
    *) use_capstan_binding "${1%-1}" ;;
  esac
  measure_ycsb "ycsb-$1"
}

# load_records: loads the table in a JVM of its own, as users of YCSB do.
load_records() {
  local properties=() property
  for property in "${ycsb_properties[@]}"; do properties+=(-p "$property"); done
  "$java" -cp "$ADAPTER_CP:$(harness_path)" site.ycsb.Client -load -db bench.ycsb.CheckedDb \
    -p workload=site.ycsb.workloads.CoreWorkload "${properties[@]}" >"$cluster/load.log" 2>&1 || true
  grep -qxF "[INSERT], Return=OK, ${keys:-100000}" "$cluster/load.log" ||
    fail 1 "YCSB could not load all records; see $cluster/load.log"
  touch "$cluster/loaded-$data_set"
}

# Measures the first seconds after the load, and the same cluster once it is warm. Like an installed
# Capstan, the nodes have a class archive, which is removed again so that no other store has it.
run_new_cluster() {
  kv archive >/dev/null
  start_capstan
  use_capstan_binding strong
  load_records
  until_level='' warm_up=0 settle=0 measure_ycsb ycsb-start ycsb-a:64
  measure_ycsb ycsb-steady ycsb-a:64
  rm -rf "${work:?}/$side/archive"
}

# run_transfers strong|mongodb
run_transfers() {
  if [ "$1" = strong ]; then
    start_capstan --strong-shards 3
    use_keyspace accounts
    use_client "$side" transfers
  else
    start_mongodb
    data_set=accounts
    use_client mongodb mongodb
  fi
  keys=$((${keys:-10000} < 10000 ? ${keys:-10000} : 10000))
  measure "transfers-$1" transfer:64 --prop "accounts=$keys" --prop keyspace=accounts \
    --prop "seeds=$(addresses '' "$base_port")"
}
