#!/usr/bin/env bash
# Usage: order.sh [http://127.0.0.1:7600]    (needs curl 7.84 and jq)
# Places orders, without overselling or allowing a customer more than three.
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

shop=shop/$(unique)

# order CUSTOMER: prints the result. The scan's check fails if another order is added meanwhile.
order() {
  for _ in {1..10}; do
    transact "$(jq -n --arg prefix "$shop/orders/$1/" '[{op: "scan", $prefix, keys_only: true}]')"
    jq -e '.results[0].rows | length < 3' "$body" >/dev/null || { echo "too many" && return; }
    transact "$(jq --arg stock "$shop/stock" --arg id "$(unique)" '.results[0].check | [
      {op: "increment", key: $stock, by: -1, min: 0},
      {op: "put", key: (.prefix + $id), value: "tea", ttl: "10min"}, .]' "$body")" && echo ok && return
    jq -e '.error.index != 0' "$body" >/dev/null || { echo "sold out" && return; }
    sleep "0.$RANDOM"
  done
  fail "too many conflicts; nothing was ordered"
}

transact "$(jq -n --arg key "$shop/stock" '[{op: "put", $key, value: "4", ttl: "10min"}]')"
for customer in ann ann ann ann bob bob; do order "$customer"; done | paste -sd,
