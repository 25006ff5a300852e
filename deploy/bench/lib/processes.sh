# shellcheck shell=bash
# shellcheck disable=SC2034 # Variables are shared with the other files that compare sources.
# Starts, awaits and stops processes. The running cluster keeps its files in $cluster.

# supervise COMMAND...: runs a command with errexit in effect and sets $status. The command is a
# background job because Bash delays traps until a foreground command has finished.
supervise() {
  "$@" >&2 9>&- &
  job=$!
  status=0
  wait "$job" || status=$?
  job=
}

is_alive() {
  local stat
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null && [[ ${stat##*) } != Z* ]]
}

# Suspends a process and its descendants, so that none can fork unseen, and prints their ids.
freeze_tree() {
  local child
  kill -STOP "$1" 2>/dev/null || return 0
  echo "$1"
  for child in $(pgrep -P "$1"); do freeze_tree "$child"; done
}

# terminate PID...: ends processes and their descendants, with SIGKILL after ten seconds.
terminate() {
  local pid pids deadline=$((SECONDS + 10))
  mapfile -t pids < <(for pid in "$@"; do freeze_tree "$pid"; done)
  kill -TERM "${pids[@]}" 2>/dev/null || true
  kill -CONT "${pids[@]}" 2>/dev/null || true
  for pid in "${pids[@]}"; do
    while is_alive "$pid" && [ $SECONDS -lt $((deadline + 5)) ]; do
      [ $SECONDS -lt $deadline ] || kill -KILL "$pid" 2>/dev/null || true
      sleep 0.1
    done
  done
}

# Prints the ids that start_node and kv up have recorded.
server_pids() {
  local file
  for file in "$cluster"/n?/pid; do
    [ ! -s "$file" ] || echo "$(<"$file")"
  done
}

# Ends the supervised job, if there is one, the servers and their relay.
stop_cluster() {
  local pids=()
  [ -z "${cluster:-}" ] || mapfile -t pids < <(server_pids)
  [ -z "${cluster:-}" ] || [ ! -s "$cluster/relay.pid" ] || pids+=("$(<"$cluster/relay.pid")")
  terminate ${job:+"$job"} "${pids[@]}"
  [ -z "${cluster:-}" ] || rm -f "$cluster"/n?/pid "$cluster/relay.pid"
}

# require_free_ports PORT...: keeps the load away from a server that somebody else has started.
require_free_ports() {
  local port
  for port in "$@"; do
    if grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X "$port") [0-9A-F:]+ 0A " /proc/net/tcp{,6}; then
      fail 1 "port $port is in use; stop the program that listens on it"
    fi
  done
}

# start_node NUMBER COMMAND...: starts a server in $cluster/nNUMBER, with its output in console.log.
start_node() {
  local directory=$cluster/n$1
  mkdir -p "$directory"
  (cd "$directory" && exec "${@:2}") >"$directory/console.log" 2>&1 &
  echo $! >"$directory/pid"
}

# await COMMAND...: waits up to five minutes for the command to succeed, unless a server exits.
await() {
  local pid deadline=$((SECONDS + 300))
  until "$@" >/dev/null 2>&1; do
    for pid in $(server_pids); do
      is_alive "$pid" || fail 1 "a server exited during startup"
    done
    [ $SECONDS -lt $deadline ] || fail 1 "the servers were not ready after five minutes"
    sleep 0.5
  done
}

# all_logged TEXT: succeeds if every server that has been started has printed the text.
all_logged() {
  local log
  for log in "$cluster"/n?/console.log; do
    grep -qF "$1" "$log" || return 1
  done
}
