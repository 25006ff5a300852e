import assert from "node:assert/strict";
import { type Keyspace, ValueTakenError } from "@capstan/client";
import { all, create, db, test, times } from "./support.js";

const owners = async (claims: Keyspace) =>
  Object.fromEntries((await all(claims.scan())).map(({ key, value }) => [key, value]));

test("exactly one of concurrent claims commits", async () => {
  const [claims, users] = [db.keyspace(await create()), db.keyspace("strong")];
  const register = (user: string) =>
    db.transact(async (tx) => {
      tx.put(users, `${claims.name}/${user}`, "x");
      await claims.unique().claim(tx, "a@example.com", user);
      return user;
    });
  const winners = await times(4, (i) =>
    register(`user${i}`).catch((error: unknown) => {
      assert.ok(error instanceof ValueTakenError && !error.message.includes("user"));
      assert.deepEqual([error.keyspace, error.value], [claims.name, "a@example.com"]);
      return error.owner;
    }),
  );
  assert.equal(new Set(winners).size, 1);
  assert.deepEqual(await owners(claims), { "a@example.com": winners[0] });
  assert.deepEqual(await all(users.keys({ prefix: claims.name })), [`${claims.name}/${winners[0]}`]);
});

test("only the owner moves or releases a value", async () => {
  const claims = db.keyspace(await create());
  const emails = claims.unique();
  await Promise.all([claims.put("a", "zoë", { ttlMs: 3_600_000 }), claims.put("b", "bob")]);
  await db.transact((tx) => emails.move(tx, "a", "a", "zoë"));
  assert.equal((await claims.getRow("a"))?.expiresAt, undefined);
  await db.transact((tx) => assert.rejects(emails.move(tx, "a", "b", "zoë"), { code: "VALUE_TAKEN" }));
  assert.equal(await db.transact((tx) => emails.release(tx, "b", "zoë")), false);
  assert.deepEqual(await owners(claims), { a: "zoë", b: "bob" });
  await db.transact((tx) => Promise.all([emails.move(tx, "a", "c", "zoë"), emails.move(tx, "b", "d", "dan")]));
  assert.equal(await db.transact((tx) => emails.release(tx, "d", "dan")), true);
  assert.deepEqual(await owners(claims), { b: "bob", c: "zoë" });
  await assert.rejects(emails.claim(db as never, "e", "eve"), /transaction/);
});

test("claims in one body exclude each other, and must be awaited", async () => {
  const claims = db.keyspace(await create());
  const emails = claims.unique();
  const both = await db.transact((tx) => Promise.allSettled(["1", "2"].map((user) => emails.claim(tx, "a", user))));
  assert.deepEqual(
    both.map(({ status }) => status),
    ["fulfilled", "rejected"],
  );
  const forgetful = db.transact((tx) => {
    emails.claim(tx, "a", "3").catch(() => {});
    tx.put(claims, "b", "3");
  });
  await assert.rejects(forgetful, /await every read/);
  assert.deepEqual(await owners(claims), { a: "1" });
});
