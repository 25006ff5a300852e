import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { integer, json, tupleKeys } from "@capstan/client";
import { all, client, create, db, FaultyProxy, test, times, unique, until } from "./support.js";

const FEED = { feedMs: 3_600_000 };
const kv = async (...args: string[]) => (await promisify(execFile)(process.env.KV as string, args)).stdout;

test("a watch resumes at another node, skips lock rows, and continues from a bookmark", async (t) => {
  const [first, second, name] = [await FaultyProxy.start(t), await FaultyProxy.start(t), await create(FEED)];
  const codecs = { keyCodec: tupleKeys<[string]>(), codec: json<string>() };
  const rows = db.keyspace(name, codecs);
  await rows.put(["old"], "é");
  const events = client([first.url, second.url]).keyspace(name, codecs).watch({ start: "scan" });
  t.after(() => events.return());
  const next = async (from = events) => {
    for (;;) {
      const { value } = await from.next();
      if (value?.type !== "progress") return value ?? assert.fail("the watch ended");
    }
  };
  const summary = async (from = events) => {
    const event = await next(from);
    return event.type === "put" || event.type === "delete" ? [event.type, event.key[0], event.value] : event.type;
  };
  assert.deepEqual([await summary(), await summary()], ["ready", ["put", "old", "é"]]);
  const scanned = await next();
  assert.equal(scanned.type, "scanned");
  first.server.close().closeAllConnections();
  await (await rows.lock("l").acquire()).release();
  await rows.delete(["old"]);
  assert.deepEqual(await summary(), ["delete", "old", undefined]);

  const controller = new AbortController();
  const resumed = rows.watch({ after: scanned.bookmark, signal: controller.signal });
  assert.deepEqual([await summary(resumed), await summary(resumed)], ["ready", ["delete", "old", undefined]]);
  const waiting = all(resumed);
  controller.abort();
  await assert.rejects(waiting, { name: "AbortError" });
  await assert.rejects(all(db.keyspace("strong").watch()), { name: "RefusedError" });
});

test("watches and consumers tell no previous row from an unknown one", async () => {
  const name = await create(FEED);
  const rows = db.keyspace(name, { codec: integer });
  await rows.put("a", 1n);
  await assert.rejects(all(rows.watch({ previous: true })), { code: "OPERATION_UNSUPPORTED" });
  await db.ensure(name, { mode: "strong", feedPrevious: true });
  await rows.put("a", 2n);
  await rows.delete("a");
  await rows.put("a", 3n);
  const expected = ["unknown", 1n, 2n, undefined];

  const watched: unknown[] = [];
  for await (const event of rows.watch({ start: "oldest", previous: true })) {
    if (event.type !== "put" && event.type !== "delete") continue;
    if (!event.previousKnown) assert.throws(() => event.previous, /unknown/);
    assert.deepEqual(structuredClone(event), event);
    if (watched.push(event.previousKnown ? event.previous : "unknown") === 4) break;
  }
  assert.deepEqual(watched, expected);

  const consumed: unknown[] = [];
  const controller = new AbortController();
  await db.consumer(unique(), rows, { start: "oldest", previous: true }).listen(
    (change) => {
      const copy = structuredClone(change);
      if (consumed.push(copy.previousKnown ? copy.previous : "unknown") === 4) controller.abort();
    },
    { signal: controller.signal },
  );
  assert.deepEqual(consumed, expected);
});

test("a previous value that cannot be decoded fails only its reader", async () => {
  const name = await create({ ...FEED, feedPrevious: true });
  await db.keyspace(name).put("a", "{");
  const rows = db.keyspace(name, { codec: json<number>() });
  for await (const event of rows.watch({ previous: true })) {
    if (event.type === "ready") await rows.put("a", 1);
    if (event.type !== "put") continue;
    assert.equal(event.value, 1);
    assert.throws(() => event.previous, { code: "CODEC" });
    break;
  }
});

test("a consumer counts each change once despite lost responses, a failing change and a restart", async (t) => {
  const [proxy, name, consumer] = [await FaultyProxy.start(t), await create(FEED), unique()];
  const session = client(proxy.url);
  const [orders, totals] = [session.keyspace(name, { codec: integer }), session.keyspace("strong", { codec: integer })];
  const total = () => db.keyspace("strong").get(consumer, { level: "strong" });
  await times(10, (i) => orders.put(`${i}`, 1n));
  const errors: unknown[] = [];
  const runUntil = async (expected: string) => {
    const controller = new AbortController();
    const running = session
      .consumer(consumer, orders, { start: "scan", onError: (error) => errors.push(error) })
      .transact(
        (tx, change) => {
          tx.increment(totals, consumer, change.value);
          if (change.key === "5" && errors.length === 0) throw new Error("not yet");
        },
        { signal: controller.signal },
      );
    await Promise.race([running, until(async () => (await total()) === expected)]).finally(() => controller.abort());
    await running;
  };
  proxy.script("lose", undefined, "lose");
  await runUntil("10");
  await orders.put("later", 100n);
  await runUntil("110");
  assert.deepEqual([await total(), errors.map(String)], ["110", ["Error: not yet"]]);
  assert.match(await kv("consumer", "list"), new RegExp(consumer));
});

test("a listener sends heartbeats while its handler runs, and stops on a permanent error", async (t) => {
  const [proxy, name] = [await FaultyProxy.start(t), await create(FEED)];
  const session = client(proxy.url);
  const rows = session.keyspace(name);
  await rows.batch(["in/a", "out/b"].map((key) => ({ op: "put", key, value: "v" })));
  const controller = new AbortController();
  const keys = new Set<string>();
  await session.consumer(unique(), rows, { start: "oldest", prefix: "in/", instanceTimeoutMs: 3000 }).listen(
    async ({ key }) => {
      keys.add(key);
      const before = proxy.requests.length;
      await until(() => proxy.requests.length > before);
      controller.abort();
    },
    { signal: controller.signal },
  );
  assert.deepEqual([...keys], ["in/a"]);
  await assert.rejects(
    db.consumer(unique(), db.keyspace("strong")).listen(() => {}),
    { name: "RefusedError" },
  );
});

test("a session covers the changes that it has been given, and a lost lock ends a consumer", async () => {
  const name = await create(FEED);
  await db.keyspace(name).put("a", "v");
  const empty = await db.session().text();
  const watcher = db.session();
  for await (const event of watcher.keyspace(name).watch({ start: "oldest" })) if (event.type === "put") break;
  assert.notEqual(await watcher.text(), empty);

  const hold = await db.keyspace("strong").lock(unique()).acquire();
  await hold.release();
  const worker = db.session();
  let seen = empty;
  const running = worker.consumer(unique(), worker.keyspace(name), { start: "oldest" }).transact(async (tx) => {
    seen = await worker.text();
    tx.require(hold);
  });
  await assert.rejects(running, { name: "LockLostError" });
  assert.notEqual(seen, empty);
});

test("a full keyspace is not held against a change", async (t) => {
  const proxy = await FaultyProxy.start(t);
  const far = client(proxy.url);
  const [source, full] = [far.keyspace(await create(FEED)), far.keyspace(await create({ maxBytes: 1024 }))];
  const isRefused = (error: { code: string }) => error.code === "LIMIT_EXCEEDED";
  await until(() => full.put("large", "x".repeat(2000)).then(() => false, isRefused));
  await source.put("a", "v");
  const controller = new AbortController();
  let errors = 0;
  await far
    .consumer(unique(), source, { start: "oldest", onError: () => ++errors === 3 && controller.abort() })
    .transact((tx, { key }) => tx.put(full, key, "copied"), { signal: controller.signal });
  assert.ok(!proxy.requests.some((request) => request.url?.includes("/failure")));
});
