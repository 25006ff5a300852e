import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { connect, Double, Instant, json, type Tuple, tupleKeys, Uuid } from "@capstan/client";
import { test } from "./support.js";

const VECTORS = new URL("../../../kv-proto/src/test/resources/io/capstan/testing/tuples.jsonl", import.meta.url);

function component(value: string | number | Record<string, string>): Tuple[number] {
  if (typeof value !== "object") return value;
  if (value.int) return BigInt(value.int);
  if (value.double) return new Double(Number(value.double));
  return value.time ? Instant.from(value.time) : new Uuid(value.uuid as string);
}

test("tuple keys match the vectors that all languages share", () => {
  const lines = readFileSync(VECTORS, "utf8").trim().split("\n");
  assert.ok(lines.length >= 20);
  for (const { tuple, key } of lines.map((line) => JSON.parse(line))) {
    const codec = tupleKeys({ tag: Array.isArray(tuple[0]) ? tuple[0].length : 0 });
    const components = (tuple as never[][])
      .flat()
      .filter((each) => each !== null)
      .map(component);
    assert.equal(codec.encode(components), key);
    assert.deepEqual(codec.decode(Buffer.from(key)), components);
  }
});

test("an instant agrees with Date, and rejects impossible times", () => {
  for (let millis = -8.6e15; millis < 8.6e15; millis += 17_000_000_000_123) {
    const instant = Instant.from(new Date(millis));
    assert.equal(instant.epochNanos, BigInt(millis) * 1_000_000n);
    assert.equal(Instant.from(instant.toString()).toDate().getTime(), millis);
  }
  for (const text of ["2026-02-30T00:00:00Z", "2026-01-01", ""]) assert.throws(() => Instant.from(text), RangeError);
});

test("JSON keeps large integers exact", () => {
  const source =
    '{"id":9007199254740993,"text":"a\\"9007199254740993","small":1234567890123456,"x":0.12345678901234566}';
  const value = json<{ id: bigint; small: number }>().decode(Buffer.from(source));
  assert.deepEqual([value.id, value.small], [9007199254740993n, 1234567890123456]);
  assert.equal(json().encode(value), source);
  const mixed = ["€", -(2n ** 63n), { "😀": 10n ** 400n }, 1e21, "12345678901234567"];
  assert.deepEqual(json().decode(Buffer.from(json().encode(mixed))), mixed);
});

test("bad input is rejected before any request", async () => {
  const db = connect("http://127.0.0.1:7600", { fetch: () => assert.fail("sent"), timeoutMs: 50 });
  const rows = db.keyspace("k");
  const documents = db.keyspace("k", { codec: json(), keyCodec: tupleKeys() });
  await assert.rejects(rows.put("a\ud800", "v"), /key has a lone surrogate/);
  await assert.rejects(rows.put("a", "\udc00"), /value has a lone surrogate/);
  await assert.rejects(documents.put(["a"], undefined), /value is undefined/);
  await assert.rejects(documents.put(["a"], { x: Number.NaN }), /cannot store NaN/);
  await assert.rejects(documents.put(["a"], { x: Promise.resolve() }), /await it first/);
  await assert.rejects(documents.get([1.5]), /new Double/);
  await assert.rejects(documents.deleteRange({ prefix: ["a", undefined] }), /cannot contain undefined/);
  await assert.rejects(rows.deleteRange({ prefix: "a", end: "" }), /end is empty/);
  await assert.rejects(rows.increment("a", 2 ** 53), /safe integer/);
  await assert.rejects(rows.put("a", "v", { ifVersion: undefined }), /ifExists: false/);
  await assert.rejects(rows.put("a", "v", { ttlMs: 0 }), /ttlMs must be/);
  // @ts-expect-error: the option is ttlMs
  await assert.rejects(rows.put("a", "v", { ttl: 30 }), /unknown option ttl/);
  // @ts-expect-error: the values are text
  await assert.rejects(rows.put("a", 1), /expected a string/);
  assert.throws(() => connect("127.0.0.1:7600"), /must look like/);
  assert.throws(() => db.keyspace(".."), /not the name/);
  assert.throws(() => db.session("a,b"), { code: "TOKEN_MALFORMED" });
  assert.throws(() => rows.lock("a}"), /without }/);
});
