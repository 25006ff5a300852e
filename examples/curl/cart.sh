#!/usr/bin/env bash
# Usage: cart.sh [http://127.0.0.1:7600]    (needs curl 7.84 and jq)
set -euo pipefail
base=${1:-http://127.0.0.1:7600}/v1/keyspaces

# call METHOD PATH [CURL OPTIONS]
call() { curl -sS --fail-with-body -X "$1" "$base/$2" "${@:3}"; }

call PUT example-logins -d '{"mode":"strong","default_level":"strong"}'
call PUT example-logins/keys/ann -d 'signed in'
call POST 'example-logins/touch/ann?ttl=30min'

call PUT example-carts -d '{"mode":"eventual","siblings":true}'
call PUT 'example-carts/maps/ann/cart?field=rope' -d 2
call PUT 'example-carts/sets/ann/wishes?element=anchor'
call POST example-carts/counters/ann/visits
call GET example-carts/maps/ann/cart

# A range deletion continues while the response has a cursor.
deleted=0 cursor=
while :; do
  step=$(call DELETE "example-carts/keys?prefix=ann/&cursor=$cursor")
  deleted=$((deleted + $(jq .deleted <<<"$step")))
  cursor=$(jq -er .cursor <<<"$step") || break
done
echo "deleted $deleted rows"
