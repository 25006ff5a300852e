import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { Double, type IndexValue, Instant, json, OutcomeUnknownError, tupleKeys, Uuid } from "@capstan/client";
import { all, client, create, db, FaultyProxy, test, token, unique, url } from "./support.js";

const run = promisify(execFile);
const indexes = { "by-status": ["/status", "/n"] };
const key = (n: number): [string, number] => [n % 3 ? "bob" : "ann", 100 - n];
const numbers = (rows: { value: { n: number } }[]) => rows.map(({ value }) => value.n);

/** Returns twelve orders of ann and bob, of which the even ones are open. The index order is not the key order. */
async function createOrders() {
  const codecs = { codec: json<{ status: string; n: number }>(), keyCodec: tupleKeys<[string, number]>({ tag: 1 }) };
  const orders = db.keyspace(await create({ hashTags: true, indexes }), codecs);
  const value = (n: number) => ({ status: n % 2 ? "shipped" : "open", n });
  await orders.batch(Array.from({ length: 12 }, (_, n) => ({ op: "put", key: key(n), value: value(n) })));
  return { orders, byStatus: orders.index("by-status") };
}

test("a query selects and orders rows", async () => {
  const { orders, byStatus } = await createOrders();
  const found = async (options: Parameters<typeof byStatus.query>[0]) => numbers(await all(byStatus.query(options)));
  assert.deepEqual(await found({}), [0, 2, 4, 6, 8, 10, 1, 3, 5, 7, 9, 11]);
  assert.deepEqual(await found({ equal: ["open"], start: 2, end: 10n }), [2, 4, 6, 8]);
  assert.deepEqual(await found({ equal: ["open"], end: 0 }), []);
  assert.deepEqual(await found({ startsWith: "sh", reverse: true, limit: 5 }), [11, 9, 7, 5, 3]);
  assert.deepEqual(await found({ equal: ["open"], tag: ["ann"] }), [0, 6]);
  assert.deepEqual(await all(byStatus.keys({ equal: ["open"], start: 7 })), [key(8), key(10)]);
  assert.deepEqual(await all(byStatus.query({ equal: ["open", 4] })), [await orders.getRow(key(4))]);
  await assert.rejects(found({ equal: ["é".repeat(10_000)] }), { code: "LIMIT_EXCEEDED" });
  const levels: unknown[] = [];
  for (const level of ["strong", "session", "eventual"] as const) {
    await found({ level, onReceipt: (receipt) => levels.push(receipt.level_asked) });
  }
  assert.deepEqual(levels, ["strong", "session", "eventual"]);
});

test("pages continue at their cursors, and can share a snapshot", async () => {
  const { orders, byStatus } = await createOrders();
  const live = { equal: ["open"], limit: 4 };
  const held = { ...live, snapshotMs: 600_000 };
  const [first, firstHeld] = [await byStatus.page(live), await byStatus.page(held)];
  assert.deepEqual(numbers(first.rows), [0, 2, 4, 6]);
  await orders.put(key(9), { status: "open", n: 9 });
  const second = await byStatus.page({ ...live, cursor: first.cursor });
  assert.deepEqual([numbers(second.rows), second.cursor], [[8, 9, 10], undefined]);
  assert.deepEqual(numbers((await byStatus.page({ ...held, cursor: firstHeld.cursor })).rows), [8, 10]);
  assert.deepEqual(await byStatus.page({ equal: ["lost"], limit: 4, cursor: null }), { rows: [], cursor: undefined });
  const other = byStatus.page({ equal: ["shipped"], limit: 4, cursor: first.cursor });
  await assert.rejects(other, { code: "INVALID_ARGUMENT" });

  const small = client(url, { fetch: (target, init) => fetch(target.replace(/limit=\d+/, "limit=2"), init) });
  const keys = small
    .keyspace(orders.name)
    .index("by-status")
    .keys({ equal: ["open"], level: "strong" });
  assert.equal((await all(keys)).length, 7);
});

test("values are converted as the codec stores them", async () => {
  const rows = db.keyspace(await create({ hashTags: true, indexes: { "by-v": ["/v"] } }), { codec: json() });
  const id = crypto.randomUUID();
  const values: IndexValue[] = [true, 1, false, 0, "1", "", 'a+b&"é🚲%\0', 2n ** 63n + 1n, 2n ** 63n, 1e22, 0.1];
  values.push(new Date(0), new Instant(1n), new Uuid(id), new Double(2.5));
  await rows.batch(values.map((v, i) => ({ op: "put", key: `{zoë${i % 2}}${i}`, value: { v } })));
  const byV = rows.index("by-v");
  for (const [i, value] of values.entries()) {
    assert.deepEqual(await all(byV.keys({ equal: [value] })), [`{zoë${i % 2}}${i}`], String(value));
  }
  assert.deepEqual(await all(byV.keys({ equal: [id] })), ["{zoë1}13"]);
  assert.deepEqual(await all(byV.keys({ start: false, tag: "zoë0" })), ["{zoë0}2", "{zoë0}0"]);
  assert.deepEqual(await all(byV.keys({ start: false, tag: "{zoë1}" })), []);
});

test("the times of all languages sort together", async () => {
  const events = db.keyspace(await create({ indexes: { "by-time": ["/at"] } }), { codec: json() });
  const [noon, nano] = [new Date("2026-03-05T12:00Z"), Instant.from("2026-03-05T12:00:00.000000001Z")];
  const milli = new Date(noon.getTime() + 1);
  const times = {
    "java-instant": "2026-03-05T12:00:00Z",
    instant: nano,
    python: "2026-03-05T04:00:00.000001-08:00",
    date: milli,
    "java-zoned": "2026-03-05T13:01+01:00[Europe/Paris]",
  };
  await events.batch(Object.entries(times).map(([key, at]) => ({ op: "put", key, value: { at } })));
  const byTime = events.index("by-time");
  assert.deepEqual(await all(byTime.keys({ start: noon })), Object.keys(times));
  assert.deepEqual(await all(byTime.keys({ start: nano, end: milli })), ["instant", "python"]);
  assert.deepEqual(await all(byTime.keys({ equal: [noon] })), ["java-instant"]);
});

test("unusable arguments of indexes are rejected before any request", async (t) => {
  const proxy = await FaultyProxy.start(t);
  const far = client(proxy.url);
  const index = far.keyspace("orders").index("by-status");
  for (const value of [undefined, null, Number.NaN, Infinity, ["open"], {}, new Date("?"), "\ud800", () => 1]) {
    await assert.rejects(all(index.query({ equal: ["open", value as never] })), /TypeError: an index cannot find/);
  }
  for (const [options, message] of [
    [{ start: null }, /cannot find null/],
    [{ equal: "open" }, /must be an array/],
    [{ startsWith: "a", end: "b" }, /either/],
    [{ startsWith: 1 }, /must be a string/],
    [{ prefix: "a" }, /unknown option/],
    [{ tag: "" }, /tag must be/],
    [{ tag: "{ann}/1" }, /tag must be/],
  ] as const) {
    await assert.rejects(all(index.keys(options as never)), message);
  }
  for (const [tag, given] of [
    [0, ["ann"]],
    [2, ["ann"]],
    [1, ["ann", 1]],
  ] as const) {
    const tagged = far.keyspace("orders", { keyCodec: tupleKeys({ tag }) }).index("by-status");
    await assert.rejects(all(tagged.query({ tag: given })), /tag must be/);
  }
  await assert.rejects(index.page({} as never), /limit must be/);
  await assert.rejects(
    far.transact((tx) => tx.scan(index as never)),
    /cannot be part of a transaction/,
  );
  for (const indexes of [["/status"], { x: "/status" }, new Map([["x", ["/status"]]])]) {
    await assert.rejects(far.ensure("orders", { mode: "strong", indexes: indexes as never }), /JSON pointers/);
  }
  assert.equal(proxy.requests.length, 0);
});

test("ensure creates only what is missing, and needs the admin role only for that", async () => {
  const rows = db.keyspace(await create());
  await Promise.all([rows.put("a", '{"status":"open","n":1}'), rows.put("b", "text")]);
  await db.ensure(rows.name, { mode: "strong", indexes });
  const { fields, ready, indexedRows, skippedRows, silentShards } = await rows.index("by-status").status();
  assert.deepEqual([fields, ready, indexedRows, skippedRows, silentShards], [["/status", "/n"], true, 1, 1, []]);
  const other = { "by-n": ["/n"], "by-status": ["/n", "/status"] };
  await assert.rejects(db.ensure(rows.name, { mode: "strong", indexes: other }), { code: "INDEX_EXISTS" });
  await assert.rejects(db.ensure(unique(), { mode: "eventual", indexes }), { code: "OPERATION_UNSUPPORTED" });

  await run(process.env.KV as string, ["user", "set", rows.name, "--read", rows.name]);
  const reader = client(url, { token: (await run(process.env.KV as string, ["user", "token", rows.name])).stdout });
  const added = { mode: "strong", indexes: { "by-x": ["/x"] } } as const;
  await reader.ensure(rows.name, { mode: "strong", indexes });
  await assert.rejects(reader.ensure(rows.name, added), { code: "PERMISSION_DENIED" });
  await db.ensure(rows.name, added);
  assert.deepEqual(
    (await rows.indexes()).map(({ name }) => name),
    ["by-status", "by-x"],
  );
  assert.deepEqual([await rows.index("by-x").drop(), await rows.index("by-x").drop()], [true, false]);
  await assert.rejects(all(rows.index("by-x").query()), { name: "RefusedError", code: "INDEX_UNKNOWN" });
});

test("ensure warns of an index that skips every row", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const rows = db.keyspace(await create());
  await Promise.all([rows.put("a", '{"status":"open","n":1}'), rows.put("b", "text")]);
  await db.ensure(rows.name, { mode: "strong", indexes: { ...indexes, typo: ["/staus"] } });
  await db.ensure(rows.name, { mode: "strong", indexes });
  assert.equal(warn.mock.callCount(), 1);
  assert.match(warn.mock.calls[0]?.arguments[0], /typo .* is empty.*staus/);
});

test("ensure logs a long build, whose refusals are not retried", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const name = await create({ indexes });
  assert.equal(warn.mock.callCount(), 0);
  const error = { code: "INDEX_BUILDING", message: "building", outcome: "refused", retryable: false };
  const status = { name: "by-status", ready: false, shards: 2, ready_shards: 1, silent_shards: [] as number[] };
  const now = performance.now.bind(performance);
  let [polls, queries] = [0, 0];
  t.mock.method(performance, "now", () => now() + (polls < 3 ? 0 : 3_600_000));
  const building = client(url, {
    fetch: async (target, init) => {
      if (target.includes("/rows?") && ++queries) return Response.json({ error }, { status: 409 });
      if (target.includes("/indexes?") && ++polls) return Response.json({ indexes: [status] });
      return fetch(target, init);
    },
  });
  await building.ensure(name, { mode: "strong", indexes });
  assert.match(warn.mock.calls[0]?.arguments[0], /by-status.* not known to be ready/);
  await assert.rejects(all(building.keyspace(name).index("by-status").query()), { code: "INDEX_BUILDING" });
  assert.deepEqual([polls, queries], [3, 1]);

  status.silent_shards.push(1);
  await building.ensure(name, { mode: "strong", indexes });
  assert.deepEqual([polls, warn.mock.callCount()], [4, 2]);
});

test("lost changes of indexes can be settled, and a drop spares a later index", async (t) => {
  const proxy = await FaultyProxy.start(t);
  const far = client(proxy.url);
  const rows = far.keyspace(unique());
  const unknown = async (lost: string, change: (signal: AbortSignal) => Promise<unknown>) => {
    const controller = new AbortController();
    proxy.fault = ({ method }) => (method === lost && !controller.signal.aborted ? "lose" : undefined);
    proxy.onLost = () => controller.abort();
    const error = await change(controller.signal).catch((thrown: unknown) => thrown);
    assert.ok(error instanceof OutcomeUnknownError, String(error));
    return error;
  };
  await (await unknown("PUT", (signal) => far.ensure(rows.name, { mode: "strong", indexes }, { signal }))).settle();
  assert.ok((await rows.index("by-status").status()).ready);
  const drop = await unknown("DELETE", (signal) => rows.index("by-status").drop({ signal }));
  await db.ensure(rows.name, { mode: "strong", indexes: { "by-status": ["/state"] } });
  assert.equal(await drop.settle(), true);
  assert.deepEqual((await rows.index("by-status").status()).fields, ["/state"]);
});

test("the manual's examples of indexes print what their comments say", async () => {
  const page = readFileSync("../../docs/clients/typescript-indexes.md", "utf8");
  const program = [...page.matchAll(/```ts\n(.*?)```/gs)].map((block) => block[1]).join("\n");
  const local = program.replace(/connect\(.*\)/, `connect("${url}", { token: "${token}", timeoutMs: 60000 })`);
  const { stdout } = await run(process.execPath, ["--input-type=module-typescript", "--eval", local]);
  const expected = [...program.matchAll(/console\.log\(.*\); \/\/ (.*)/g)].map((line) => line[1]);
  assert.deepEqual(stdout.trimEnd().split("\n"), expected);
});
