import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { type CapstanError, OutcomeUnknownError } from "@capstan/client";
import { client, create, db, FaultyProxy, isWrite, replace, test, times, token, unique, url } from "./support.js";

const unknownBecause = (code: string) => (error: CapstanError) =>
  error.code === "OUTCOME_UNKNOWN" && (error.cause as CapstanError).code === code;

test("a write whose responses are lost is applied once", async (t) => {
  const proxy = await FaultyProxy.start(t);
  proxy.script("lose", "refuse", "lose");
  assert.equal(await client(proxy.url).keyspace("strong").increment(unique()), 1n);
  assert.equal(proxy.requests.filter(isWrite).length, 4);
});

test("calls get past nodes that are down, hang or refuse, and stay with the one that works", async (t) => {
  const [down, hanging, refusing] = [
    await FaultyProxy.start(t),
    await FaultyProxy.start(t),
    await FaultyProxy.start(t),
  ];
  down.server.close();
  hanging.fault = () => "hang";
  refusing.fault = () => "refuse";
  const rows = client([down.url, hanging.url, refusing.url, url]).keyspace("strong");
  assert.equal(await rows.increment(unique()), 1n);
  const before = hanging.requests.length;
  await rows.get("a");
  assert.ok(before > 0 && hanging.requests.length === before);
  await assert.rejects(client(down.url).keyspace("strong").put("a", "b", { timeoutMs: 300 }), { name: "RefusedError" });
});

test("a refusal is not retried with hardly any time left", async (t) => {
  let [now, writes] = [performance.now(), 0];
  t.mock.method(performance, "now", () => now);
  const error = { code: "OVERLOADED", message: "busy", outcome: "refused", retryable: true };
  const late = client([url, url], {
    fetch: async (target, init) => {
      if (init?.method !== "PUT") return fetch(target, init);
      if (writes++ === 0) now += 59_950;
      return Response.json({ error }, { status: 503 });
    },
  });
  const signal = AbortSignal.timeout(60_000); // The clock stands still.
  await assert.rejects(late.keyspace("strong").put(unique(), "a", { signal }), { code: "OVERLOADED" });
  assert.equal(writes, 1);
});

test("calls pass over a node of release 4, or name it", async (t) => {
  const old = await FaultyProxy.start(t);
  old.fault = (incoming) => (incoming.url?.includes("key_base64") ? "release 4" : undefined);
  assert.equal(await client([old.url, url]).keyspace("strong").increment(unique()), 1n);
  const refusal = { name: "RefusedError", code: "VERSION_UNSUPPORTED", message: /runs release 4/ };
  await assert.rejects(client(old.url).keyspace("strong").increment(unique()), refusal);
});

test("an aborted write is unknown, is read at STRONG, and settles to its result", async (t) => {
  const [proxy, key] = [await FaultyProxy.start(t), unique()];
  const rows = client(proxy.url).keyspace("strong");
  await assert.rejects(rows.increment(key, 1, { signal: AbortSignal.abort() }), { name: "AbortError" });
  const error = await proxy.unknown((signal) => rows.increment(key, 5, { signal }));
  const level = () => new Promise((resolve) => rows.get(key, { onReceipt: (receipt) => resolve(receipt.level_given) }));
  assert.equal(await level(), "strong");
  proxy.fault = () => "refuse";
  await assert.rejects(error.settle({ timeoutMs: 200 }), OutcomeUnknownError);
  proxy.script();
  assert.deepEqual(await Promise.all([error.settle(), error.settle()]), [5n, 5n]);
  assert.deepEqual([await level(), await rows.get(key)], ["session", "5"]);
});

test("settling reports a failed condition, finishes a range deletion, and ends before keys expire", async (t) => {
  const [proxy, key] = [await FaultyProxy.start(t), unique()];
  const rows = client(proxy.url).keyspace("strong");
  const conditional = await proxy.unknown((signal) => rows.put(key, "a", { ifExists: true, signal }));
  await rows.put(key, "b");
  await assert.rejects(conditional.settle(), { name: "RefusedError", code: "CONDITION_FAILED" });
  assert.equal(await (await proxy.unknown((signal) => rows.deleteRange({ prefix: key, signal }))).settle(), 1);
  const late = await proxy.unknown((signal) => rows.increment(key, 1, { signal }));
  const later = Date.now() + 3_600_000;
  t.mock.method(Date, "now", () => later);
  await assert.rejects(late.settle(), unknownBecause("DUPLICATE_EXPIRED"));
  t.mock.restoreAll();
  const monotonic = performance.now() + 3_600_000;
  t.mock.method(performance, "now", () => monotonic);
  await assert.rejects(late.settle(), unknownBecause("DUPLICATE_EXPIRED"));
});

test("a read that times out is refused as unavailable", async (t) => {
  const proxy = await FaultyProxy.start(t);
  proxy.fault = () => "hang";
  await assert.rejects(client(proxy.url).keyspace("strong").get("a", { timeoutMs: 50 }), {
    name: "RefusedError",
    code: "UNAVAILABLE",
  });
});

test("a range deletion that stops between two steps is unknown, and settling finishes it", async () => {
  const [rows, prefix, controller] = [db.keyspace("eventual"), unique(), new AbortController()];
  await times(10, async (i) => {
    for (let j = 0; j < 26; j++) await rows.put(`${prefix}/${i}/${j}`, "v");
  });
  const error = await rows
    .deleteRange({ prefix, signal: controller.signal, onReceipt: () => controller.abort() })
    .catch((thrown) => thrown);
  assert.equal(error.code, "OUTCOME_UNKNOWN");
  assert.deepEqual(await Promise.all([error.settle(), error.settle()]), [260, 260]);
});

test("a retry never reaches a keyspace that has replaced the first attempt's", async (t) => {
  const [proxy, name] = [await FaultyProxy.start(t), await create()];
  const rows = client(proxy.url).keyspace(name);
  const error = await proxy.unknown((signal) => rows.increment("n", 1, { signal }));
  await replace(name);
  await assert.rejects(error.settle(), unknownBecause("KEYSPACE_GONE"));
  assert.equal(await rows.increment("n", 10), 10n);
});

test("a counter addition without an id is sent once", async (t) => {
  const [proxy, name] = [await FaultyProxy.start(t), await create({ mode: "eventual", siblings: true })];
  proxy.fault = ({ method }) => (method === "POST" ? "lose" : undefined);
  const error = await client(proxy.url)
    .keyspace(name)
    .counter("c")
    .add()
    .catch((thrown) => thrown);
  await assert.rejects(error.settle(), OutcomeUnknownError);
  assert.equal(await db.keyspace(name).counter("c").get(), 1n);
  assert.ok(!proxy.requests.some(isWrite));
});

test("an EVENTUAL write gets a new key if its session has seen a later stamp", async (t) => {
  const [proxy, key] = [await FaultyProxy.start(t), unique()];
  const rows = client(proxy.url).keyspace("eventual");
  const headers = { authorization: `Bearer ${token}` };
  const behind = Date.now() - 6000;
  await (await fetch(`${url}/v1/keyspaces/eventual/keys/${key}`, { method: "PUT", body: "a", headers })).text();
  await rows.get(key);
  const clock = t.mock.method(Date, "now", () => behind);
  proxy.fault = () => void clock.mock.restore();
  await rows.put(key, "b");
  assert.equal(await rows.get(key), "b");
  assert.ok(new Set(proxy.requests.filter(isWrite).map((each) => each.headers["idempotency-key"])).size > 1);
});

test("redirects are not followed", async (t) => {
  const proxy = await FaultyProxy.start(t);
  proxy.fault = () => "redirect";
  await assert.rejects(client(proxy.url).keyspace("strong").get("a"), /redirect/);
  assert.equal(proxy.requests.length, 1);
});

test("TLS needs a trusted CA, and requests need a token", async () => {
  await assert.rejects(client(url, { token: undefined }).keyspace("strong").get("a"), { code: "UNAUTHENTICATED" });
  const program = `
    import { readFileSync } from "node:fs";
    import { connect } from "@capstan/client";
    import { Agent, fetch } from "undici";
    const { CAPSTAN_URL: url, CAPSTAN_TOKEN: token, CA } = process.env;
    const add = (options) => connect(url, { token, timeoutMs: 60000, ...options }).keyspace("strong").increment("${unique()}");
    console.log(await add().catch((error) => error.message));
    const dispatcher = new Agent({ connect: { ca: readFileSync(CA) } });
    console.log(await add({ fetch: (url, init) => fetch(url, { ...init, dispatcher }) }));`;
  const { NODE_EXTRA_CA_CERTS: CA, ...env } = process.env;
  assert.match(await run(program, { ...env, CA }), /trust the cluster's CA.*\n1n\n$/);
});

test("the README's example prints what it says", async (t) => {
  const proxy = await FaultyProxy.start(t);
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const [, program = "", output] = /```js\n(.*?)```.*?```text\n(.*?)```/s.exec(readme) ?? [];
  assert.equal(
    await run(program.replace('"http://127.0.0.1:7600"]', `"${proxy.url}"], { timeoutMs: 60000 }`), process.env),
    output,
  );
});

async function run(program: string, env: NodeJS.ProcessEnv): Promise<string> {
  const args = ["--input-type=module", "--eval", program];
  return (await promisify(execFile)(process.execPath, args, { env: { ...env, FORCE_COLOR: "0" } })).stdout;
}
