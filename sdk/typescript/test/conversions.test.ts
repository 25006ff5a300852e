import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { client, create, db, test, url } from "./support.js";

const convert = (name: string, mode: string) =>
  promisify(execFile)(process.env.KV as string, ["keyspace", "convert", name, "--mode", mode, "--yes"]);

test("a client continues across conversions", async () => {
  const name = await create();
  const rows = db.keyspace(name);
  await rows.put("a", "1");
  await convert(name, "eventual");
  assert.equal(await rows.get("a"), "1");
  await rows.put("a", "2");
  await assert.rejects(db.ensure(name, { mode: "strong" }), { code: "KEYSPACE_EXISTS" });
  await db.ensure(name, { mode: "strong", indexes: { "by-n": ["/n"] }, anyLayout: true });

  await assert.rejects(
    rows.update("a", () => "3"),
    /update.* need a STRONG keyspace/,
  );

  await convert(name, "strong");
  await db.ensure(name, { mode: "strong", feedMs: 3_600_000, anyLayout: true });
  await db.transact(async (tx) => tx.put(rows, "a", `${await tx.get(rows, "a")}3`));
  assert.equal(await rows.get("a"), "23");
});

test("a scan continues across a conversion", async () => {
  const name = await create();
  const rows = db.keyspace(name);
  const keys = Array.from({ length: 1010 }, (_, i) => `k${1000 + i}`);
  for (let i = 0; i < keys.length; i += 50) await Promise.all(keys.slice(i, i + 50).map((key) => rows.put(key, "v")));
  const seen: string[] = [];
  for await (const row of rows.scan()) {
    if (seen.push(row.key) === 1) await convert(name, "eventual");
  }
  assert.deepEqual(seen, keys);
});

for (const anyLayout of [true, false]) {
  test(`ensure notices a swap during its wait for indexes, with anyLayout: ${anyLayout}`, async (t) => {
    const warn = t.mock.method(console, "warn", () => {});
    const name = await create();
    const methods: unknown[] = [];
    const now = performance.now.bind(performance);
    t.mock.method(performance, "now", () => now() + (methods.length < 6 ? 0 : 3_600_000));
    const swapping = client(url, {
      fetch: async (target, init) => {
        if (methods.push(init.method) === 2) await convert(name, "eventual");
        return fetch(target, init);
      },
    });
    const ensured = swapping.ensure(name, { mode: "strong", indexes: { "by-n": ["/n"] }, anyLayout });
    await (anyLayout ? ensured : assert.rejects(ensured, { code: "KEYSPACE_EXISTS" }));
    assert.deepEqual([methods.slice(-2), warn.mock.callCount()], [["GET", "PUT"], 0]);
  });
}
