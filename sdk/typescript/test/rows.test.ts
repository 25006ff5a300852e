import assert from "node:assert/strict";
import { bytes, integer, json, type Receipt, tupleKeys } from "@capstan/client";
import { all, client, create, db, test, times, unique } from "./support.js";

test("keys and values come back unchanged", async () => {
  const rows = db.keyspace(await create());
  const keys = ["..", ".", "a//b", "#", "%", "+ &?=", "{open", "é🚲", "\ufeffx", "\0", "-", "ÿ".repeat(2048)];
  await Promise.all(keys.map((key) => rows.put(key, key)));
  for (const key of keys) assert.equal(await rows.get(key), key);
  assert.deepEqual((await all(rows.keys())).sort(), [...keys].sort());
  await rows.put("empty", "");
  assert.deepEqual(await rows.getMany(["empty", "none", "#", "#"]), ["", undefined, "#", "#"]);
  assert.deepEqual([await rows.get("empty"), await rows.get("none")], ["", undefined]);

  const blobs = db.keyspace(rows.name, { codec: bytes, keyCodec: bytes });
  const [key, large] = [Uint8Array.of(255, 254, 251), new Uint8Array(1 << 20).map((_, i) => i)];
  await blobs.batch([{ op: "put", key, value: large }]);
  assert.ok(Buffer.from(large).equals((await blobs.get(key)) as Uint8Array));
  await assert.rejects(all(rows.scan()), { code: "CODEC" });
  await assert.rejects(blobs.put(key, new Uint8Array(2 << 20)), { name: "RefusedError", code: "LIMIT_EXCEEDED" });
});

test("conditions, expiry and increments", async () => {
  const [rows, key] = [db.keyspace("strong"), unique()];
  const { version } = await rows.put(key, "1", { ifExists: false, ttlMs: 3_600_000 });
  await assert.rejects(rows.put(key, "2", { ifExists: false }), { code: "CONDITION_FAILED" });
  const first = await rows.getRow(key);
  assert.ok(first?.expiresAt && first.version === version);
  await rows.put(key, "2", { ifVersion: version, keepExpiry: true });
  await assert.rejects(rows.delete(key, { ifVersion: version }), { code: "CONDITION_FAILED" });
  assert.equal(await rows.update(key, (value) => `${value}0`), "20");
  assert.deepEqual((await rows.getRow(key))?.expiresAt, first.expiresAt);
  assert.equal(await rows.touch(key, null), true);
  assert.equal((await rows.getRow(key))?.expiresAt, undefined);
  assert.equal(await rows.increment(key, 2n ** 62n + 1n), 2n ** 62n + 21n);
  await rows.delete(key);
  assert.equal(await rows.touch(key, 1000), false);
});

test("concurrent updates from several clients all count", async () => {
  const key = unique();
  const views = [db, client(), client()].map((each) => each.keyspace("strong", { codec: integer }));
  await Promise.all(views.map((rows) => times(10, () => rows.update(key, (value = 0n) => value + 1n))));
  assert.equal(await views[0]?.get(key, { level: "strong" }), 30n);
});

test("a batch is atomic, and names the failed write", async () => {
  const [rows, a, b] = [db.keyspace("strong"), unique(), unique()];
  const batch = () =>
    rows.batch([
      { op: "increment", key: a, by: 2 },
      { op: "put", key: b, value: "x", ifExists: false },
    ]);
  assert.equal((await batch())[0]?.sum, 2n);
  await assert.rejects(batch(), { code: "CONDITION_FAILED", index: 1 });
  assert.equal(await rows.get(a), "2");
});

test("scans page through tuple keys, snapshots and lock rows", async () => {
  const name = await create({ hashTags: true });
  const rows = db.keyspace(name, { keyCodec: tupleKeys<[string, number]>({ tag: 1 }), codec: json<number>() });
  const numbers = Array.from({ length: 1200 }, (_, i) => i);
  await times(3, (n) =>
    rows.batch(numbers.slice(n * 400, n * 400 + 400).map((i) => ({ op: "put", key: ["a", i], value: i }))),
  );
  await using _hold = await rows.lock("a").acquire();
  await db.keyspace(name).batch(["{x}rate", "{x}rate/buckets"].map((key) => ({ op: "put", key, value: "?" })));
  const seen = [];
  for await (const row of rows.scan({ snapshotMs: 120_000, level: "strong" })) {
    if (seen.push(row.value) === 1) await rows.delete(["a", 1199]);
  }
  assert.deepEqual(seen, numbers);
  assert.deepEqual(await all(rows.keys({ prefix: ["a"], end: ["a", 7], reverse: true, limit: 2 })), [
    ["a", 6],
    ["a", 5],
  ]);
  assert.equal(await rows.deleteRange({ prefix: ["a"] }), 1199);
  await assert.rejects(rows.deleteRange({ prefix: undefined }), { code: "INVALID_ARGUMENT" });
});

test("levels and quorums reach the node, and receipts come back", async () => {
  const [rows, key] = [db.keyspace("eventual"), unique()];
  const receipts: Receipt[] = [];
  const onReceipt = (receipt: Receipt) => receipts.push(receipt);
  for (let i = 0; i < 20; i++) assert.equal((await rows.put(key, `${i}`, { quorum: "all" })).superseded, false);
  assert.equal(await rows.get(key, { level: "eventual", quorum: "one", onReceipt }), "19");
  await db.keyspace("strong").get(key, { level: "bounded", maxStalenessMs: 500, onReceipt });
  assert.deepEqual(
    receipts.map((each) => each.level_asked),
    ["eventual", "bounded"],
  );
  await assert.rejects(db.keyspace("missing").get(key), { code: "KEYSPACE_UNKNOWN" });
  await assert.rejects(db.ensure("strong", { mode: "eventual" }), { code: "KEYSPACE_EXISTS" });
});

test("counters, sets and maps", async () => {
  const rows = db.keyspace(await create({ mode: "eventual", siblings: true }));
  const [counter, set, map] = [rows.counter("c"), rows.set("s"), rows.map("m")];
  await counter.add(2);
  await times(2, () => counter.add(5, { id: "order é" }));
  assert.equal(await counter.get(), 7n);
  await counter.reset();
  assert.equal(await counter.get(), 0n);
  for (const element of ["a+#é", "b", "b"]) await set.add(element);
  await set.delete("b");
  assert.deepEqual([await set.values(), await set.has("b"), await set.has("a+#é")], [["a+#é"], false, true]);
  for (const value of ["1", "2", ""]) await map.put("f&", value);
  await map.put("g", "3", { ttlMs: 3_600_000 });
  await map.delete("g");
  await assert.rejects(rows.scan().next(), { code: "OPERATION_UNSUPPORTED" });
  assert.deepEqual(
    [await map.get("f&"), await map.get("g"), await map.entries()],
    ["", undefined, new Map([["f&", ""]])],
  );
  await rows.deleteRange({ start: "a", end: "z" });
  assert.deepEqual(await set.values(), []);
});
