# shellcheck shell=bash
# shellcheck disable=SC2034 # Variables are shared with the other files that compare sources.
# The command line of compare.

usage() {
  cat <<'EOF'
Usage: deploy/bench/compare [OPTION...] [HARNESS] [STORE[=CASES]...]

Measures Capstan beside other stores, or one commit of Capstan beside another. Each store runs as
a fresh three-node cluster on this machine. Progress goes to stderr and the report to stdout.

Stores, measured in the given order (default: all that are installed):
  strong              Capstan, STRONG keyspace           beside rheakv, ignite, etcd
  etcd-api            Capstan through jetcd              beside etcd
  session             Capstan, SESSION gets
  local               Capstan, gets from any replica     beside valkey, echo (a bare gRPC stream)
  eventual-majority   Capstan, EVENTUAL keyspace         beside strong, cassandra, valkey
  eventual-one        the same at quorum ONE             beside strong, cassandra, valkey
  eventual-interval   the same, synced once per second   beside valkey-interval
  eventual            those three on one cluster
Only if named:
  eventual-quorums    majority and ONE on the same rows
  strong-N            strong with N shards: strong-12    beside strong
  strong-Nms          strong with a round trip of N ms between nodes: strong-20ms
  limited             strong with size and rate limits that it does not reach    beside strong
  failover            the time from SIGKILL of Capstan's leader to the next acknowledged write
  expiry-strong       with --intervals, puts while rows expire, beside the same puts before any do
  expiry-eventual     the same in an EVENTUAL keyspace
  rocksdb             with --sustained, the CPU time of puts in RocksDB alone    beside strong
  rheakv-defaults     rheakv without the JVM options of Capstan's nodes; also for ignite, cassandra
Only if named, with three shards and a blocking thread for each operation in flight:
  web-strong          capstan-client with a session cookie per user, STRONG keyspace
  web-eventual        the same in an EVENTUAL keyspace
  web-tls             web-strong with TLS and a token    beside web-strong
  http                the HTTP API, STRONG keyspace
  ycsb-strong         YCSB's own client, with the cases ycsb-a:THREADS to ycsb-f:THREADS; beside
                      ycsb-strong-1 (one shard), ycsb-mongodb and ycsb-cassandra
  ycsb-eventual       the same in an EVENTUAL keyspace   beside ycsb-strong, ycsb-cassandra
  ycsb-start          the first seconds of a new cluster with one shard, beside its steady rate
  transfers-strong    transactions on two accounts, with the case transfer:THREADS; beside
                      transfers-mongodb
  transfers-batch     batches of two increments, on ten accounts    beside transfers-increment
  transfers-increment the same increments in a transaction
  gc-g1               one node with the G1 collector
  gc-serial, gc-z     the same with another collector    beside gc-g1
etcd needs etcd on the PATH, valkey needs valkey-server and valkey-cli, and cassandra needs Java 17
(or CASSANDRA_JAVA=/path/to/java). MongoDB needs mongod. Everything else is downloaded by Maven.

Options:
  --quick             a rough result in minutes: fewer stores, cases and keys
  --baseline COMMIT   compare Capstan with this commit, in alternating rounds (default stores:
                      strong, session and eventual-majority; with --quick, strong). Other stores
                      are measured once per round, and compared with the candidate
  --candidate COMMIT  with --baseline, measure this commit instead of the working tree
  --cases LIST        cases for every store, as put|get|GET_PERCENT:IN_FLIGHT[:zipf][@RATE],...
                      With @RATE, that many operations start per second, up to IN_FLIGHT at once.
                      @max searches for the highest rate with p99 under 50 ms, in about 30 s.
                      For Capstan, the operation can also be scan (20 rows), ttlN (puts of new keys
                      that expire after N seconds) or mixed (all of these, and deletes).
                      The case idle measures CPU usage after 15 s without requests.
                      STORE=CASES sets the cases of one store
  --kills N           leader kills in each round of failover (20; with --quick, 3)
  --rounds N          repetitions of the list of stores (1; with --baseline, 3)
  --intervals N       instead of rounds, keep all clusters running and alternate N short intervals
                      of each case; from 6 on, ratios have a confidence interval
  --share             with --intervals, use one cluster for Capstan's stores with equal settings
  --sustained         with --intervals, count the time of an interval's compactions toward its rate
  --warm-up SECONDS   load before a store is measured, or auto for load until its rate has leveled
                      off (WARM_UP or auto; with --quick, 15)
  --warm-up-max N     the longest automatic warm-up, in seconds (180)
  --seconds SECONDS   measured time of each case (SECONDS_EACH or 8; --quick: 4; --intervals: 2)
  --keys N            number of keys (100000, fewer for slow stores; with --quick, 10000)
  --value-bytes N     size of values (100)
  --tags              give each hundred keys a hash tag, and scan within a tag
  --reuse             keep the loaded clusters in DIRECTORY/loaded, and use those of earlier runs
  --base-port PORT    Capstan's first port (7400)
  --data DIRECTORY    for the clusters and results.jsonl (DATA or ${TMPDIR:-/tmp}/kv-bench)
  --keep              add to results.jsonl instead of replacing it (KEEP=1)
  --json              print the report as JSON lines
  --report FILE       print the report of an earlier results file, and measure nothing; repeatable
  --svg               with --report, print a chart of the ratios instead
  --rows REGEX        chart only the rows whose text "HEADING: ROW" contains a match
  HARNESS             a directory with an external load generator (bench.sh) to use instead

Examples:
  deploy/bench/compare --quick
  deploy/bench/compare --rounds 3 strong rheakv
  deploy/bench/compare --intervals 12 --reuse --keys 2000000 --value-bytes 1000 strong eventual-quorums
  deploy/bench/compare --baseline main --cases put:1,95:256:zipf strong eventual-one
  deploy/bench/compare --baseline main --rounds 1 strong=50:256@300 strong-16=idle failover

Exit status: 0 measured; 1 a store failed (the others are reported); 2 bad usage; 3 a program is
missing or a build failed; 128+N ended by signal N. docs/verification/benchmarks.md describes the method.
EOF
}

capstan_stores=(strong etcd-api session local eventual eventual-{majority,one,interval,quorums} failover limited
  web-{strong,eventual,tls} http ycsb-{strong,strong-1,eventual,start} transfers-strong gc-{g1,serial,z}
  expiry-{strong,eventual} transfers-{batch,increment})
other_stores=({rheakv,ignite,cassandra}{,-defaults} etcd valkey{,-interval} echo ycsb-{mongodb,cassandra}
  transfers-mongodb rocksdb)

is_capstan() {
  [[ $1 =~ ^strong-[0-9]+(ms)?$ ]] || [[ $1 != *' '* && " ${capstan_stores[*]} " == *" $1 "* ]]
}

set_option() {
  case $1 in
    --baseline) baseline=$2 ;;
    --candidate) candidate=$2 ;;
    --cases) cases=$2 ;;
    --intervals) intervals=$2 ;;
    --kills) kills=$2 ;;
    --rounds) rounds=$2 ;;
    --warm-up) warm_up=$2 ;;
    --warm-up-max) warm_up_max=$2 ;;
    --seconds) seconds=$2 ;;
    --keys) keys=$2 ;;
    --value-bytes) value_bytes=$2 ;;
    --base-port) base_port=$2 ;;
    --data) data=$2 ;;
    --report) reports+=("$2") ;;
    --rows) rows=$2 ;;
    *) fail 2 "unknown option $1; see --help" ;;
  esac
  [ -n "$2" ] || fail 2 "$1 needs a value"
}

# add_store STORE[=CASES]
add_store() {
  local store=${1%%=*}
  case $store in
    strong-*ms) check_number "the round trip of $store" "${store//[^0-9]/}" 1 200 ;;
    strong-*) check_number "the shard count of $store" "${store#strong-}" 1 64 ;;
  esac
  case $1 in
    failover=* | echo=*) fail 2 "$store has no cases; remove '=${1#*=}'" ;;
    *=) fail 2 "$1 needs cases, such as $store=put:1,get:256" ;;
    *=*) store_cases[${#stores[@]}]=${1#*=} ;;
  esac
  stores+=("$store")
}

add_operand() {
  local store=${1%%=*} names="${capstan_stores[*]} strong-N strong-Nms ${other_stores[*]}"
  if is_capstan "$store" || [[ $store != *' '* && " ${other_stores[*]} " == *" $store "* ]]; then
    add_store "$1"
  elif [ -x "$1/bench.sh" ]; then
    harness=$(cd "$1" && pwd)
    [ -d "$harness/core/target/classes" ] ||
      fail 2 "the harness in $1 is not built; build it, or omit it to use the built-in one"
  else
    fail 2 "'$1' is not a store or a harness; the stores are $names"
  fi
}

parse_options() {
  stores=() harness='' quick='' baseline='' candidate='' cases='' rounds='' keys='' reports=()
  warm_up=${WARM_UP:-} seconds=${SECONDS_EACH:-} keep=${KEEP:-} format=markdown
  data=${DATA:-${TMPDIR:-/tmp}/kv-bench} value_bytes=100 base_port=7400 store_cases=() kills=''
  intervals='' tagged='' reuse='' share='' rows='' sustained='' warm_up_max=180 until_level=''
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help)
        usage
        exit
        ;;
      --quick) quick=1 ;;
      --keep) keep=1 ;;
      --reuse) reuse=1 ;;
      --share) share=1 ;;
      --sustained) sustained=1 ;;
      --svg) format=svg ;;
      --tags) tagged=1 ;;
      --json) format=json ;;
      --*=*) set_option "${1%%=*}" "${1#*=}" ;;
      -*)
        set_option "$1" "${2:-}"
        shift
        ;;
      *) add_operand "$1" ;;
    esac
    shift
  done
  apply_defaults
  check_options
}

apply_defaults() {
  quorum_cases=put:256,get:256
  [ -z "$intervals" ] || : "${seconds:=2}" "${rounds:=1}"
  if [ -n "$quick" ]; then
    : "${warm_up:=15}" "${seconds:=4}" "${keys:=10000}" "${kills:=3}"
    settle=1 raft_cases=put:256,get:256,put:1
  else
    : "${warm_up:=auto}" "${seconds:=8}" "${kills:=20}"
    settle=2 raft_cases=put:256,get:256,50:256,95:256,95:256:zipf,put:64,get:64,put:1
  fi
  # The stores that have their own load generators need a time.
  [ "$warm_up" != auto ] || until_level=1 warm_up=60
  if [ -n "$baseline" ]; then : "${rounds:=3}"; else : "${rounds:=1}"; fi
}

check_cases() {
  expand_cases "$1" >/dev/null
  [[ -z $harness || ! $1 =~ @|idle|scan|mixed|ttl ]] ||
    fail 2 "an external harness runs only puts and gets, without @RATE"
  [[ -z $intervals || ! $1 =~ idle|ttl|mixed ]] ||
    fail 2 "idle, ttlN and mixed need a continuous run; omit --intervals"
  [[ -z $sustained || $1 != *@* ]] || fail 2 "--sustained measures a closed loop; omit the @"
}

# check_store STORE CASES
check_store() {
  local advice="give it cases of its own, such as $1"
  [[ $1 != expiry-* || -n $intervals ]] || fail 2 "$1 alternates intervals; add --intervals 6"
  [[ $1 != rocksdb || -n $sustained ]] || fail 2 "rocksdb needs --intervals and --sustained"
  [[ ! $1 =~ ^(expiry|rocksdb) || $2 =~ ^(put:[0-9]+)?$ ]] || fail 2 "$1 runs one case of puts; $advice=put:256"
  if [[ $1 =~ ^(web|http|ycsb|transfers) ]]; then
    [ -z "$harness" ] || fail 2 "an external harness cannot run $1"
    [[ $2 != *@* ]] || fail 2 "$1 has blocking threads, which cannot keep a rate; omit the @"
  fi
  if [[ $1 = ycsb-* ]]; then
    [[ $2 =~ ^(ycsb-.:[0-9]+,?)*$ ]] || fail 2 "$1 runs only YCSB's workloads; $advice=ycsb-a:64"
  elif [[ $1 = transfers-* ]]; then
    [[ $2 =~ ^(transfer:[0-9]+,?)*$ ]] || fail 2 "$1 runs only transfers; $advice=transfer:64"
  elif [[ $2 = *transfer* ]]; then
    fail 2 "$1 cannot run transfers; $advice=put:256,get:256"
  elif [[ $2 = *ycsb* ]]; then
    fail 2 "$1 cannot run YCSB's workloads; $advice=put:256,get:256"
  elif [[ $2 =~ scan|mixed|ttl ]] && { ! is_capstan "$1" || [[ $1 =~ ^(etcd|web|http) ]]; }; then
    fail 2 "$1 runs only puts and gets; $advice=put:256,get:256"
  fi
}

check_reports() {
  local file
  for file in "${reports[@]}"; do [ -f "$file" ] || fail 2 "there is no results file $file"; done
  [[ $format != svg || ${#reports[@]} -gt 0 ]] || fail 2 "--svg needs results; measure first, and name them with --report"
  [[ $format = svg || -z $rows ]] || fail 2 "--rows needs --svg"
}

check_intervals() {
  check_number --intervals "$intervals" 1 1000
  [ "$rounds" = 1 ] || fail 2 "--intervals replaces --rounds; give only one of them"
  [ ${#stores[@]} -gt 0 ] || fail 2 "--intervals runs all clusters at once, so name the stores"
  [[ ! " ${stores[*]} " =~ \ (failover|echo|ycsb-start|strong-[0-9]+ms)\  ]] ||
    fail 2 "${BASH_REMATCH[1]} cannot be measured with --intervals"
  [[ ! ${stores[*]} =~ ignite.*ignite|cassandra.*cassandra ]] ||
    fail 2 "two clusters of Ignite or Cassandra would need the same ports; use --rounds"
}

check_options() {
  local list index
  check_number --kills "$kills" 1 1000
  check_number --rounds "$rounds" 1 1000
  check_number --warm-up "$warm_up" 0 86400
  check_number --warm-up-max "$warm_up_max" 1 86400
  check_number --seconds "$seconds" 1 86400
  check_number --keys "${keys:-1}" 1 20000000
  check_number --value-bytes "$value_bytes" 0 1000000
  check_number --base-port "$base_port" 1024 65000
  for list in ${cases:+"$cases"} "${store_cases[@]}"; do check_cases "$list"; done
  for index in "${!stores[@]}"; do check_store "${stores[index]}" "${store_cases[index]:-$cases}"; done
  [[ ${#stores[@]} -gt 0 || $cases != *ycsb* ]] || fail 2 "YCSB's workloads need ycsb-strong or ycsb-eventual"
  [[ ${#stores[@]} -gt 0 || $cases != *transfer* ]] || fail 2 "transfers need transfers-strong or transfers-mongodb"
  [[ -z $share || -n $intervals ]] || fail 2 "--share needs --intervals"
  [[ -z $sustained || -n $intervals ]] || fail 2 "--sustained needs --intervals"
  [ -z "$intervals" ] || check_intervals
  [[ -z $harness || -z $intervals$tagged$reuse ]] ||
    fail 2 "an external harness does not support --intervals, --tags or --reuse"
  check_reports
  [ -z "$candidate" ] || [ -n "$baseline" ] || fail 2 "--candidate needs --baseline"
}
