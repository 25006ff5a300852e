# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# Runs the load generator against the cluster in $cluster.

# use_client BUILD ADAPTER: selects an adapter, such as etcd, from a directory of $work.
use_client() {
  export ADAPTER_CLASS=bench.$2.${2^}Adapter ADAPTER_CP
  ADAPTER_CP=$(class_path "$1")
}

# run_generator OPTION...: client libraries log to standard error, so that is shown only after a
# failure, without stack frames.
run_generator() {
  "$java" -Xms512m -Xmx512m -XX:+UseParallelGC --enable-native-access=ALL-UNNAMED \
    --add-opens=java.base/java.lang=ALL-UNNAMED -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
    -cp "$ADAPTER_CP:$(harness_path)" bench.Bench --adapter "$ADAPTER_CLASS" "$@" \
    2>>"$cluster/client.log" || {
    local outcome=$?
    grep -v $'^\t' "$cluster/client.log" | tail -n 20 >&2 || true
    return "$outcome"
  }
}

# generate_load LABEL CASES FILE [OPTION...]: appends one line for each case to FILE. Uses the
# external harness in $harness if that is set.
generate_load() {
  server_pids >"$cluster/pids"
  if [ -n "$harness" ]; then
    DATA=${cluster%/*} OUT=$3 "$harness/bench.sh" custom "${cluster##*/}" "$1" "$2" "${@:4}"
  else
    run_generator --pids "$(paste -sd, "$cluster/pids")" --label "$1" --cases "$2" --out "$3" "${@:4}"
  fi
}

# expand_cases LIST: converts put:1,95:256:zipf to the load generator's 0:100:uniform:1,...
expand_cases() {
  local items item expanded=()
  local syntax='^(put|get|scan|mixed|transfer|ycsb-[a-f]|ttl[1-9][0-9]{0,5}|100|[1-9]?[0-9]):([1-9][0-9]{0,4})(:zipf)?(@max|@[1-9][0-9]{0,6})?$'
  IFS=, read -ra items <<<"$1"
  for item in "${items[@]}"; do
    if [ "$item" = idle ]; then
      expanded+=(idle)
      continue
    fi
    [[ $item =~ $syntax ]] ||
      fail 2 "'$item' is not a case; examples are put:1, get:256, scan:64, ttl5:256, 95:256:zipf, 95:4096@10000 and idle"
    local mix=${BASH_REMATCH[1]/put/0} distribution=${BASH_REMATCH[3]:-:uniform}
    expanded+=("${mix/get/100}:$value_bytes$distribution:${BASH_REMATCH[2]}${BASH_REMATCH[4]}")
  done
  (IFS=, && echo "${expanded[*]}")
}

# Appends JSON lines from standard input to the results, adding the round and the commit.
record() {
  sed "s/}\$/,$tags}/" >>"$results"
}

# limit_warm_up SECONDS
limit_warm_up() {
  warm_up=$((warm_up < $1 ? warm_up : $1))
}

# Sets $warm_up_options for the load generator.
choose_warm_up() {
  warm_up_options=(--mixed-warmup "$warm_up")
  [ -z "${until_level:-}" ] || warm_up_options=(--mixed-warmup "$warm_up_max" --until-level)
}

# measure LABEL DEFAULT_CASES [OPTION...]: loads the keys, warms up, and records the cases. A later
# call for the same cluster has a shorter fixed warm-up, because only its client is cold, and loads
# nothing unless $data_set names other rows.
measure() {
  local list lines=$cluster/$1.jsonl first=1 outcome=0 loaded=$cluster/loaded-${data_set:-rows}
  local options=(--keys "${keys:-100000}" --measure "$seconds" ${tagged:+--tags})
  [ -e "$loaded" ] || options+=(--load "$value_bytes")
  list=$(expand_cases "${cases:-$2}")
  if [ -z "$harness" ]; then
    choose_warm_up
    options+=("${warm_up_options[@]}" --warmup "$settle" --rewarm "$settle" ${sustained:+--sustained})
  else
    # An external harness has no mixed warm-up, so it runs an extra case that is not recorded.
    list=30:100:uniform:128,$list first=2
    options+=(--warmup "$warm_up" --rewarm "$settle" --tries 1)
  fi
  if [ -n "$intervals" ]; then
    start_generator "$1" "$list" "${options[@]}" "${@:3}"
  else
    : >"$lines"
    generate_load "$1" "$list" "$lines" "${options[@]}" "${@:3}" || outcome=$?
    tail -n "+$first" "$lines" | record
  fi
  # The mixed case deletes rows.
  if [[ $outcome = 0 && $list != *mixed* ]]; then touch "$loaded"; else rm -f "$loaded"; fi
  limit_warm_up 20
  return "$outcome"
}
