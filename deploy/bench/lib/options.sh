# shellcheck shell=bash
# shellcheck disable=SC2034 # Variables are shared with the other files that compare sources.
# The command line of compare.

usage() {
  cat <<'EOF'
Usage: deploy/bench/compare [OPTION...] [HARNESS] [STORE...]

Measures Capstan beside other stores, or one commit of Capstan beside another. Each store runs as
a fresh three-node cluster on this machine. Progress goes to stderr and the report to stdout.

Stores, measured in the given order (default: all that are installed):
  strong              Capstan, STRONG keyspace           beside rheakv, ignite, etcd
  etcd-api            Capstan through jetcd              beside etcd
  session             Capstan, SESSION gets
  local               Capstan, gets from any replica     beside valkey, echo (a bare gRPC stream)
  eventual-majority   Capstan, EVENTUAL keyspace         beside strong, cassandra, valkey
  eventual-one        the same at quorum ONE             beside strong, cassandra, valkey
  eventual-interval   the same, synced once per second   beside valkey
  eventual            those three on one cluster
etcd needs etcd on the PATH, valkey needs valkey-server and valkey-cli, and cassandra needs Java 17
(or CASSANDRA_JAVA=/path/to/java). Everything else is downloaded by Maven.

Options:
  --quick             a rough result in minutes: fewer stores, cases and keys
  --baseline COMMIT   compare Capstan with this commit, in alternating rounds (default stores:
                      strong, session and eventual-majority; with --quick, strong). Other stores
                      are measured once per round, and compared with the candidate
  --candidate COMMIT  with --baseline, measure this commit instead of the working tree
  --cases LIST        cases for every store, as put|get|GET_PERCENT:IN_FLIGHT[:zipf][@RATE],...
                      With @RATE, that many operations start per second, up to IN_FLIGHT at once
  --rounds N          repetitions of the list of stores (1; with --baseline, 3)
  --warm-up SECONDS   load before a store is measured (WARM_UP or 60; with --quick, 15)
  --seconds SECONDS   measured time of each case (SECONDS_EACH or 8; with --quick, 4)
  --keys N            number of keys (100000, fewer for slow stores; with --quick, 10000)
  --value-bytes N     size of values (100)
  --base-port PORT    Capstan's first port (7400)
  --data DIRECTORY    for the clusters and results.jsonl (DATA or ${TMPDIR:-/tmp}/kv-bench)
  --keep              add to results.jsonl instead of replacing it (KEEP=1)
  --json              print the report as JSON lines
  --report FILE       print the report of an earlier results file, and measure nothing
  HARNESS             a directory with an external load generator (bench.sh) to use instead

Examples:
  deploy/bench/compare --quick
  deploy/bench/compare --rounds 3 strong rheakv
  deploy/bench/compare --baseline main --cases put:1,95:256:zipf strong eventual-one

Exit status: 0 measured; 1 a store failed (the others are reported); 2 bad usage; 3 a program is
missing or a build failed; 128+N ended by signal N. docs/performance.md describes the method.
EOF
}

capstan_stores=(strong etcd-api session local eventual eventual-{majority,one,interval})
other_stores=(rheakv ignite etcd cassandra valkey echo)

is_capstan() {
  [[ $1 != *' '* && " ${capstan_stores[*]} " == *" $1 "* ]]
}

# check_number NAME VALUE MIN MAX
check_number() {
  if ! [[ $2 =~ ^(0|[1-9][0-9]{0,8})$ ]] || [ "$2" -lt "$3" ] || [ "$2" -gt "$4" ]; then
    fail 2 "$1 must be a whole number from $3 to $4, not '$2'"
  fi
}

set_option() {
  case $1 in
    --baseline) baseline=$2 ;;
    --candidate) candidate=$2 ;;
    --cases) cases=$2 ;;
    --rounds) rounds=$2 ;;
    --warm-up) warm_up=$2 ;;
    --seconds) seconds=$2 ;;
    --keys) keys=$2 ;;
    --value-bytes) value_bytes=$2 ;;
    --base-port) base_port=$2 ;;
    --data) data=$2 ;;
    --report) report=$2 ;;
    *) fail 2 "unknown option $1; see --help" ;;
  esac
  [ -n "$2" ] || fail 2 "$1 needs a value"
}

add_operand() {
  if is_capstan "$1" || [[ $1 != *' '* && " ${other_stores[*]} " == *" $1 "* ]]; then
    stores+=("$1")
  elif [ -x "$1/bench.sh" ]; then
    harness=$(cd "$1" && pwd)
    [ -d "$harness/core/target/classes" ] ||
      fail 2 "the harness in $1 is not built; build it, or omit it to use the built-in one"
  else
    fail 2 "'$1' is not a store or a harness; the stores are ${capstan_stores[*]} ${other_stores[*]}"
  fi
}

parse_options() {
  stores=() harness='' quick='' baseline='' candidate='' cases='' rounds='' keys='' report=''
  warm_up=${WARM_UP:-} seconds=${SECONDS_EACH:-} keep=${KEEP:-} format=markdown
  data=${DATA:-${TMPDIR:-/tmp}/kv-bench} value_bytes=100 base_port=7400
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) usage && exit 0 ;;
      --quick) quick=1 ;;
      --keep) keep=1 ;;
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
  if [ -n "$quick" ]; then
    : "${warm_up:=15}" "${seconds:=4}" "${keys:=10000}"
    settle=1 raft_cases=put:256,get:256,put:1
  else
    : "${warm_up:=60}" "${seconds:=8}"
    settle=2 raft_cases=put:256,get:256,50:256,95:256,95:256:zipf,put:64,get:64,put:1
  fi
  if [ -n "$baseline" ]; then : "${rounds:=3}"; else : "${rounds:=1}"; fi
}

check_options() {
  check_number --rounds "$rounds" 1 1000
  check_number --warm-up "$warm_up" 0 86400
  check_number --seconds "$seconds" 1 86400
  check_number --keys "${keys:-1}" 1 5000000
  check_number --value-bytes "$value_bytes" 0 1000000
  check_number --base-port "$base_port" 1024 65000
  [ -z "$cases" ] || expand_cases "$cases" >/dev/null
  [ -z "$report" ] || [ -f "$report" ] || fail 2 "there is no results file $report"
  [ -z "$candidate" ] || [ -n "$baseline" ] || fail 2 "--candidate needs --baseline"
  [[ -z $harness || $cases != *@* ]] || fail 2 "an external harness cannot run cases with @RATE"
}
