#!/usr/bin/env bash
# Usage: client.sh http://127.0.0.1:7600 http://127.0.0.1:7601 ...    (needs curl 7.84 and jq)
set -euo pipefail
nodes=("${@:-http://127.0.0.1:7600}") turn=0 session=
body=$(mktemp) && trap 'rm "$body"' EXIT

# call METHOD PATH [CURL OPTIONS]: sends each attempt to the next node; the response is in $body.
# Retrying is safe because every write below has an idempotency key.
call() {
  local node status token
  for _ in {1..30}; do
    node=${nodes[turn++ % ${#nodes[@]}]}
    : >"$body"
    read -r status token < <(curl -s -X "$1" "$node/v1/keyspaces/strong/$2" \
      --max-time 12 -H "Capstan-Session: $session" "${@:3}" \
      -o "$body" -w '%{exitcode}:%{http_code} %header{capstan-session}\n')
    session=${token:-$session}
    case $status in
      0:2??) return ;;
      0:404) grep -q ROW_ABSENT "$body" || break; echo '(absent)' >"$body"; return ;;
      0:*) jq -e '.error | .retryable or .outcome == "unknown"' "$body" >/dev/null || break ;;
    esac
    sleep 0.3
  done
  echo "$1 $2 failed (curl:HTTP $status); a write may have been applied. $(<"$body")" >&2
  exit 1
}

id=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
call PUT "keys/greeting/$id?ttl=10min" -H "Idempotency-Key: put-$id" --data-binary hello
for level in session strong eventual; do # Only the eventual read may miss the write.
  call GET "keys/greeting/$id?level=$level"
  echo "$level: $(<"$body")"
done
for attempt in increment retry; do # The retry returns the first result and adds nothing.
  call POST "increment/visits?by=1" -H "Idempotency-Key: visit-$id"
  echo "$attempt: $(jq .value "$body")"
done
