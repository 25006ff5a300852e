// Continues a session, and tries a lock, a claim and an index. Usage: node peer.mjs URL SESSION; see Together.java.
import { connect, Instant, json } from "@capstan/client";

const session = connect(process.argv[2]).session(process.argv[3]);
const rows = session.keyspace("strong");
await rows.put("visitors", `${await rows.get("visitors")}+typescript`);
const hold = await rows.lock("shared").tryAcquire();
await hold?.release();
const leader = await rows.election("chief").leader();

const names = session.keyspace("names").unique();
const taken = await session.transact((tx) => names.claim(tx, "java", "typescript")).catch((error) => error);
await session.transact((tx) => names.claim(tx, "typescript", "typescript"));

await session.ensure("visits", { mode: "strong", indexes: { "by-time": ["/at"] } });
const visits = session.keyspace("visits", { codec: json() });
await visits.put("typescript", { at: Instant.from("2026-03-05T12:00:00.000000001Z") });
const order = (await visits.index("by-time").page({ limit: 9 })).rows.map((row) => row.key);
console.log(`${await session.text()} ${hold?.token ?? 0} ${leader?.value} ${taken?.owner} ${order}`);
