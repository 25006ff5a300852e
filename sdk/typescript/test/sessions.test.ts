import assert from "node:assert/strict";
import type { Client, Receipt } from "@capstan/client";
import { client, db, FaultyProxy, test, times, unique } from "./support.js";

const tokensOf = (header: unknown) => (header ? String(header).split(",") : []);

test("a session covers every concurrent response, and sends few tokens", async () => {
  // Each token that the node returns is traced to the requests that it covers.
  const covers = new Map<string, Set<number>>();
  let [requests, carried] = [0, 0];
  const writes: number[] = [];
  const session = client(undefined, {
    async fetch(url, init) {
      const merging = url.includes("/v1/session");
      const sent = tokensOf(merging ? init.body : new Headers(init.headers).get("capstan-session"));
      const id = requests++;
      const response = await fetch(url, init);
      const token = merging ? (await response.clone().json()).token : response.headers.get("capstan-session");
      covers.set(token, new Set([id, ...[token, ...sent].flatMap((each) => [...(covers.get(each) ?? [])])]));
      if (init.method === "PUT") writes.push(id);
      if (init.method === "PUT") carried += sent.length;
      return response;
    },
  });
  await times(64, async () => {
    for (let i = 0; i < 3; i++) await session.keyspace("strong").put(unique(), "v");
  });
  const covered = covers.get(await session.text());
  assert.deepEqual(
    writes.filter((id) => !covered?.has(id)),
    [],
  );
  assert.ok(carried <= writes.length, `${carried} tokens in ${writes.length} writes`);
});

test("a session's text continues elsewhere", async (t) => {
  const [proxy, session, prefix] = [await FaultyProxy.start(t), db.session(), unique()];
  assert.notEqual(await session.text(), "");
  await times(100, (i) => session.keyspace("eventual").put(prefix + i, "v", { quorum: "one" }));
  const text = await session.text({ maxLength: 200 });
  assert.ok(text.length <= 200);
  assert.equal(await client(proxy.url).session(text).keyspace("eventual").get(`${prefix}7`), "v");
  assert.equal(proxy.requests.at(-1)?.headers["capstan-session"], text);
  await assert.rejects(db.session("abcd").keyspace("strong").get("a"), { code: "TOKEN_MALFORMED" });
});

test("a session with a transaction in doubt exports a text that reads at STRONG", async (t) => {
  const proxy = await FaultyProxy.start(t);
  const session = client(proxy.url);
  const writes = [unique(), unique()].map((key) => ({ op: "increment", key }) as const);
  const receipt = async (from: Client) => {
    const rows = db.session(await from.text()).keyspace("strong");
    return new Promise<Receipt>((onReceipt, reject) => rows.get("a", { onReceipt }).catch(reject));
  };
  const error = await proxy.unknown((signal) => session.keyspace("strong").batch(writes, { signal }));
  assert.equal((await receipt(session)).level_given, "strong");
  await error.settle();
  assert.equal((await receipt(session)).level_given, "session");
});

test("calls take turns with one token until a node shows that it merges them", async (t) => {
  const proxy = await FaultyProxy.start(t);
  proxy.hiddenHeader = "capstan-incarnation";
  const rows = client(proxy.url).keyspace("strong");
  await times(8, () => rows.put(unique(), "v"));
  const sent = proxy.requests.map((each) => tokensOf(each.headers["capstan-session"]));
  assert.deepEqual(
    sent.map((tokens) => tokens.length),
    [0, 0, 1, 1, 1, 1, 1, 1, 1],
  );
  assert.equal(new Set(sent.flat()).size, 7);
});
