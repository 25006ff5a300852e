// Continues a session, and tries a lock. Usage: node peer.mjs URL SESSION; see Together.java.
import { connect } from "@capstan/client";

const session = connect(process.argv[2]).session(process.argv[3]);
const rows = session.keyspace("strong");
await rows.put("visitors", `${await rows.get("visitors")}+typescript`);
const hold = await rows.lock("shared").tryAcquire();
await hold?.release();
const leader = await rows.election("chief").leader();
console.log(`${await session.text()} ${hold?.token ?? 0} ${leader?.value}`);
