# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # Variables are shared with the other files that compare sources.
# Alternates short intervals between warm clusters, so that drift of the machine affects all alike.
# Each load generator has a directory in $work/generators. It reads the number of a case from the
# pipe "in", measures one interval, and writes "ready" to the pipe "out".

# start_generator LABEL CASES [OPTION...]: returns once the cluster is loaded and warm.
# $program can name a replacement for generate_load.
start_generator() {
  local generator
  printf -v generator %s/generators/%03d-%s "$work" "$step" "$1"
  mkdir -p "$generator"
  mkfifo "$generator"/{in,out}
  tr , '\n' <<<"$2" >"$generator/cases"
  echo "$side_tags" >"$generator/tags"
  "${program:-generate_load}" "$1" "$2" "$generator/lines" --on-request "${@:3}" \
    0<>"$generator/in" 1<>"$generator/out" &
  echo $! >"$generator/pid"
  await_generator "$generator"
}

await_generator() {
  local line=''
  until [ "$line" = ready ]; do
    if IFS= read -r -t 1 line; then
      [ "$line" = ready ] || echo "$line" >&2
    else
      is_alive "$(<"$1/pid")" || fail 1 "the load generator ${1##*/} has exited"
    fi
  done 0<>"$1/out"
}

# run_interval GENERATOR CASE INTERVAL: interval 0 is a warm-up.
run_interval() {
  local number
  number=$(grep -m 1 -nxF "$2" "$1/cases") || return 0
  echo $((${number%%:*} - 1)) 1<>"$1/in"
  await_generator "$1"
  tags="\"round\":$((earlier_rounds + $3))$(<"$1/tags")"
  [ "$3" = 0 ] || tail -n 1 "$1/lines" | record
}

run_intervals() {
  local generators=("$work"/generators/*) all item interval i
  [ -d "${generators[0]}" ] || return 0
  mapfile -t all < <(awk '!seen[$0]++' "$work"/generators/*/cases)
  for item in "${all[@]}"; do
    for ((interval = 0; interval <= intervals; interval++)); do
      for i in "${!generators[@]}"; do
        run_interval "${generators[interval % 2 ? i : -1 - i]}" "$item" "$interval"
      done
    done
  done
}

stop_generators() {
  local file
  for file in "$work"/generators/*/pid; do
    [ ! -s "$file" ] || terminate "$(<"$file")"
    rm -f "$file"
  done
}
