import assert from "node:assert/strict";
import { integer, type Transaction } from "@capstan/client";
import { all, client, create, db, FaultyProxy, replace, test, times, unique } from "./support.js";

const numbers = db.keyspace("strong", { codec: integer });

test("concurrent transfers keep the total", async () => {
  const [a, b] = [unique(), unique()];
  await times(12, () =>
    db.transact(async (tx) => {
      const [from = 0n, to = 0n] = await Promise.all([tx.get(numbers, a), tx.get(numbers, b)]);
      tx.put(numbers, a, from - 1n);
      tx.put(numbers, b, to + 1n);
    }),
  );
  assert.deepEqual(await numbers.getMany([a, b]), [-12n, 12n]);
});

test("a body's reads and its commit agree with a map", async () => {
  const prefix = unique();
  const model = new Map<string, bigint>();
  let seed = 1;
  const random = (bound: number) => {
    seed = (seed * 48271) % 2147483647;
    return seed % bound;
  };
  const sorted = () => [...model].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, value]) => ({ key, value }));
  for (let round = 0; round < 25; round++) {
    await db.transact(async (tx) => {
      for (let step = 0; step < 8; step++) {
        const [key, value, kind] = [prefix + random(7), BigInt(random(100)), random(6)];
        if (kind === 0) tx.put(numbers, key, model.set(key, value).get(key) as bigint);
        else if (kind === 1) {
          tx.delete(numbers, key);
          model.delete(key);
        } else if (kind <= 3) {
          tx.increment(numbers, key, value);
          model.set(key, (model.get(key) ?? 0n) + value);
        } else if (kind === 4) assert.equal(await tx.get(numbers, key), model.get(key));
        else {
          const [reverse, limit] = [random(2) === 0, 1 + random(7)];
          const expected = (reverse ? sorted().reverse() : sorted()).slice(0, limit);
          assert.deepEqual(await tx.scan(numbers, { prefix, reverse, limit }), expected);
        }
      }
    });
    assert.deepEqual(
      (await all(numbers.scan({ prefix }))).map(({ key, value }) => ({ key, value })),
      sorted(),
    );
  }
});

test("a phantom, or a change of a row that was only read, runs the body again", async () => {
  const reads = [
    (tx: Transaction, key: string) => tx.get(numbers, key),
    (tx: Transaction, prefix: string) => tx.scan(numbers, { prefix }),
  ];
  for (const read of reads) {
    const key = unique();
    let runs = 0;
    await db.transact(async (tx) => {
      await read(tx, key);
      if (++runs === 1) await numbers.put(key, 1n);
      tx.put(numbers, unique(), 1n);
    });
    assert.equal(runs, 2);
  }
});

test("neither a result nor an exception comes from inconsistent reads", async () => {
  for (const throws of [false, true]) {
    const [a, b] = [unique(), unique()];
    let runs = 0;
    const equal = await db.transact(async (tx) => {
      const first = await tx.get(numbers, a);
      if (++runs === 1) await numbers.batch([a, b].map((key) => ({ op: "increment", key })));
      const same = first === (await tx.get(numbers, b));
      if (!same && throws) throw new Error("inconsistent");
      return same;
    });
    assert.deepEqual([equal, runs], [true, 2]);
  }
});

test("a body that fails, hides a failed write or forgets an await writes nothing", async () => {
  const key = unique();
  const fails = (rest: (tx: Transaction) => unknown, error: RegExp | object) =>
    assert.rejects(
      db.transact((tx) => {
        tx.put(numbers, key, 1n);
        return rest(tx);
      }),
      error,
    );
  await fails(() => Promise.reject(new Error("mine")), /mine/);
  await fails((tx) => assert.throws(() => tx.put(numbers, "\ud800", 1n)), /lone surrogate/);
  await fails((tx) => void tx.get(numbers, "other"), /await every read/);
  await fails((tx) => tx.get(db.session().keyspace("strong"), "a"), /another session/);
  await fails((tx) => tx.increment(numbers, unique(), -1, { min: 0 }), { code: "OUT_OF_BOUNDS" });
  await fails((tx) => [-1, 1].map((by) => tx.increment(numbers, `${key}x`, by, { min: 0 })), { code: "OUT_OF_BOUNDS" });
  await fails((tx) => tx.increment(numbers, key, 1, { max: 1 }), { code: "OUT_OF_BOUNDS" });
  assert.equal(await numbers.get(key, { level: "strong" }), undefined);
  const leaked = await db.transact((tx) => tx);
  assert.throws(() => leaked.delete(numbers, key), /has ended/);
});

test("a body does not run again after an unknown commit", async (t) => {
  const [proxy, key] = [await FaultyProxy.start(t), unique()];
  const session = client(proxy.url);
  const rows = session.keyspace("strong", { codec: integer });
  let runs = 0;
  const body = async (tx: Transaction) => {
    tx.put(rows, key, ((await tx.get(rows, key)) ?? 0n) + 1n);
    return ++runs;
  };
  const error = await proxy.unknown((signal) => session.transact(body, { signal }));
  assert.deepEqual([await error.settle(), runs, await rows.get(key)], [1, 1, 1n]);
});

test("a body runs again if a keyspace that it read is replaced", async () => {
  const [rows, key] = [db.keyspace(await create(), { codec: integer }), unique()];
  let runs = 0;
  await db.transact(async (tx) => {
    await tx.get(rows, "a");
    if (++runs === 1) await replace(rows.name);
    tx.increment(numbers, key);
  });
  assert.deepEqual([runs, await numbers.get(key)], [2, 1n]);
});
