import assert from "node:assert/strict";
import { type Client, type Hold, json, LockLostError } from "@capstan/client";
import { client, create, db, FaultyProxy, isWrite, replace, test, unique, until } from "./support.js";

const LONG = { ttlMs: 120_000 };
const guarded = (session: Client, hold: Hold, key: string) =>
  session.transact((tx) => {
    tx.require(hold);
    tx.require(hold);
    tx.increment(session.keyspace("strong"), key);
  });

test("a lock excludes others, and guards transactions until it is released", async () => {
  const [lock, key] = [db.keyspace("strong").lock(unique(), LONG), unique()];
  const first = await lock.acquire();
  assert.equal(await lock.tryAcquire(), undefined);
  await assert.rejects(lock.acquire({ timeoutMs: 1500 }), { name: "RefusedError", code: "LOCK_HELD" });
  const waiting = lock.acquire();
  await guarded(db, first, key);
  await first.release();
  await using second = await waiting;
  assert.ok(second.token > first.token && second.held && !first.held);
  await assert.rejects(guarded(db, first, key), LockLostError);
  await first.release();
  await guarded(db, second, key);
  assert.equal(await db.keyspace("strong").get(key), "2");
});

test("a holder renews, and once it is cut off, a successor fences it", async (t) => {
  const [proxy, name, key] = [await FaultyProxy.start(t), unique(), unique()];
  const session = client(proxy.url);
  const hold = await session.keyspace("strong").lock(name, { ttlMs: 6000 }).acquire();
  const alive = () => db.keyspace("strong").getRow(`{${name}}lock/capstan.alive`, { level: "strong" });
  const acquired = await alive();
  await until(async () => (await alive())?.version !== acquired?.version);
  assert.equal((await alive())?.value, acquired?.value);
  proxy.fault = () => "refuse";
  await using _successor = await db.keyspace("strong").lock(name, LONG).acquire();
  await until(() => hold.signal.aborted);
  proxy.script();
  await assert.rejects(guarded(session, hold, key), LockLostError);
  await assert.rejects(
    session.transact((tx) => tx.require(hold)),
    LockLostError,
  );
  await hold.release();
  assert.ok(await alive());
  assert.equal(await db.keyspace("strong").get(key, { level: "strong" }), undefined);
});

test("an acquisition of unknown outcome is settled, and released if its caller has left", async (t) => {
  const [proxy, name] = [await FaultyProxy.start(t), unique()];
  const lock = client(proxy.url).keyspace("strong").lock(name, { ttlMs: 3_600_000 });
  proxy.script("lose");
  await (await lock.acquire()).release();
  const controller = new AbortController();
  proxy.script("lose");
  proxy.onLost = () => controller.abort();
  await assert.rejects(lock.acquire({ signal: controller.signal }), { name: "AbortError" });
  await (await lock.acquire()).release();
  assert.ok(proxy.requests.filter(isWrite).length >= 8);
});

test("a failed release at the end of a block is logged, not thrown", async (t) => {
  const proxy = await FaultyProxy.start(t);
  const log = t.mock.method(console, "error", () => {});
  {
    await using _hold = await client(proxy.url).keyspace("strong").lock(unique(), LONG).acquire();
    proxy.fault = () => "redirect";
  }
  assert.match(String(log.mock.calls.at(-1)?.arguments[0]), /was not released/);
});

test("a lock is lost with its keyspace", async () => {
  const name = await create();
  await using hold = await db.keyspace(name).lock("a", LONG).acquire();
  await replace(name);
  await assert.rejects(guarded(db, hold, unique()), LockLostError);
});

test("an election publishes its leader", async () => {
  const election = db.keyspace("strong", { codec: json<{ host: string }>() }).election(unique(), LONG);
  assert.equal(await election.leader(), undefined);
  const hold = await election.campaign({ host: "é" });
  assert.deepEqual(await election.leader(), { value: { host: "é" }, token: hold.token });
  await hold.release();
  assert.equal(await election.leader(), undefined);
});
