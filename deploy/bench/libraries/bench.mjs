// The TypeScript half of deploy/bench/clients.
// Usage: node bench.mjs CAPSTAN_URL ETCD_PORT ROUNDS SECONDS
import { connect } from "@capstan/client";
import { Etcd3 } from "etcd3";

const [url, etcdPort, rounds, seconds] = process.argv.slice(2);
const IN_FLIGHT = 64;
const KEYS = 1000;
const VALUE = "v".repeat(100);
const rows = connect([url]).keyspace("strong");
const etcd = new Etcd3({ hosts: `127.0.0.1:${etcdPort}` });

async function bare(path, options) {
  const response = await fetch(`${url}/v1/keyspaces/strong/keys/${path}`, options);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text;
}

function checked(value) {
  if (value !== VALUE) throw new Error(`a get returned ${value}`);
}

// The library, bare requests, and the etcd client.
const work = {
  put: [
    (key) => rows.put(key, VALUE),
    (key) => bare(key, { method: "PUT", body: VALUE }),
    (key) => etcd.put(key).value(VALUE).exec(),
  ],
  get: [
    (key) => rows.get(key, { level: "strong" }).then(checked),
    (key) => bare(`${key}?level=strong`).then(checked),
    (key) => etcd.get(key).string().then(checked),
  ],
};

/** Returns the calls per second. Every key is used at least once. */
async function rate(call, duration) {
  const start = performance.now();
  let calls = 0;
  const caller = async () => {
    while (calls < KEYS || performance.now() < start + duration * 1000) {
      await call(`k${calls++ % KEYS}`);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, caller));
  return (calls * 1000) / (performance.now() - start);
}

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

for (const [name, calls] of Object.entries(work)) {
  for (const call of calls) await rate(call, 3 * seconds);
  const rates = calls.map(() => []);
  for (let round = 0; round < rounds; round++) {
    for (const index of round % 2 ? [2, 1, 0] : [0, 1, 2]) {
      rates[index].push(await rate(calls[index], seconds));
    }
  }
  const ratio = median(rates[0].map((value, round) => value / rates[1][round]));
  const [library, plain, other] = rates.map((values) => Math.round(median(values)));
  console.log(`| TypeScript | ${name} | ${library} | ${plain} | ${ratio.toFixed(2)} | ${other} |`);
}
etcd.close();
