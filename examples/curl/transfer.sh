#!/usr/bin/env bash
# Usage: transfer.sh [http://127.0.0.1:7600]    (needs curl 7.84 and jq)
# Opens two accounts, and moves 30 from one to the other in a transaction.
set -euo pipefail
url=${1:-http://127.0.0.1:7600}/v1/keyspaces/strong/transact
body=$(mktemp) && trap 'rm "$body"' EXIT
unique() { od -An -N16 -tx1 /dev/urandom | tr -d ' '; }
fail() { echo "$1" >&2 && exit 1; }

# transact STEPS: returns 1 if a condition failed; the response is in $body.
# curl's own retries repeat the idempotency key, so the writes are applied at most once.
transact() {
  case $(curl -sS "$url" --max-time 12 --retry 4 --retry-all-errors -H "Idempotency-Key: $(unique)" \
    -d "{\"steps\":$1}" -o "$body" -w '%{exitcode}:%{http_code}') in
    0:200) return 0 ;;
    0:412) return 1 ;;
    *) fail "the transaction failed, but may have been applied. $(<"$body")" ;;
  esac
}

gets=$(jq -n --arg bank "bank/$(unique)/" '["ann", "bob"] | map({op: "get", key: ($bank + .)})')
transact "$(jq 'map({op: "put", key, value: "100", ttl: "10min"})' <<<"$gets")"
for _ in {1..10}; do
  transact "$gets"
  jq -e '.results[0].value | tonumber >= 30' "$body" >/dev/null || fail "insufficient funds"
  writes=$(jq 'def plus(n): {op: "put", key, value: "\(.value | tonumber + n)", ttl: "10min", if_version: .version};
    .results | [(.[0] | plus(-30)), (.[1] | plus(30))]' "$body")
  if transact "$writes"; then
    transact "$gets"
    jq -r '.results | "ann: \(.[0].value), bob: \(.[1].value)"' "$body"
    exit
  fi
  sleep "0.$RANDOM" # Another client has changed an account, so read both again.
done
fail "too many conflicts; nothing was transferred"
