// Runs the clients of a jepsen-lite lane on the TypeScript library. See Driver.java for the protocol.
import { createInterface } from "node:readline";
import { CapstanError, connect, LockLostError, OutcomeUnknownError } from "@capstan/client";

const KEYSPACE = "strong";

/** Aborts a transfer that its account cannot cover. */
class OverdrawnError extends Error {}

/** Returns the result of a write, which is settled once if its outcome is unknown. */
function settled(write) {
  return write.catch((error) => {
    if (error instanceof OutcomeUnknownError) return error.settle();
    throw error;
  });
}

/** Returns one client's ops. */
function open({ nodes, timeout_ms: timeoutMs }) {
  const db = connect(nodes, { timeoutMs });
  const strong = db.keyspace(KEYSPACE);
  const read = ({ key }) => strong.get(key, { level: "strong" });
  const readIn = (scope, key) => scope.keyspace(KEYSPACE).get(key, { level: "session" });
  const balance = async (tx, [name, key], opening) => Number((await tx.get(db.keyspace(name), key)) ?? opening);
  let session = db.session();
  let hold;
  return {
    open: () => {},
    close: () => hold?.release(),
    read,
    increment: ({ key, by }) => settled(strong.increment(key, BigInt(by))),
    transfer: ({ rows, amount, opening }) =>
      settled(
        db.transact(async (tx) => {
          const [from, to] = await Promise.all(rows.map((row) => balance(tx, row, opening)));
          if (from < amount) throw new OverdrawnError();
          tx.put(db.keyspace(rows[0][0]), rows[0][1], String(from - amount));
          tx.put(db.keyspace(rows[1][0]), rows[1][1], String(to + amount));
        }),
      ),
    "read-accounts": ({ rows, opening }) =>
      db.transact((tx) => Promise.all(rows.map((row) => balance(tx, row, opening)))),
    "write-each": async ({ rows, value }) => {
      session = db.session();
      await Promise.all(rows.map(([name, key]) => settled(session.keyspace(name).put(key, value))));
    },
    "read-session": ({ key }) => readIn(session, key),
    "read-resumed": async ({ key }) => readIn(db.session(await session.text()), key),
    lock: async ({ key, ttl_ms: ttlMs }) => {
      hold = await strong.lock(key, { ttlMs }).acquire({ timeoutMs });
      return hold.token;
    },
    "write-guarded": ({ key, value, require }) =>
      settled(
        db.transact(async (tx) => {
          if (require) tx.require(hold);
          tx.put(strong, key, value);
        }),
      ),
    "read-guarded": read,
    unlock: () => hold.release(),
  };
}

function failure(error) {
  if (error instanceof OverdrawnError) {
    return { type: "fail", error: "INSUFFICIENT_FUNDS: nothing was written" };
  }
  if (error instanceof LockLostError) return { type: "fail", error: `LOCK_LOST: ${error.message}` };
  if (error instanceof CapstanError) {
    const type = error instanceof OutcomeUnknownError ? "info" : "fail";
    return { type, error: `${error.code}: ${error.message}` };
  }
  return { type: "crash", error: error.stack };
}

const clients = new Map();

async function serve(request) {
  try {
    if (request.op === "open") clients.set(request.client, open(request));
    const ops = clients.get(request.client);
    if (request.op === "close") clients.delete(request.client);
    const value = await ops[request.op](request);
    return { type: "ok", value: typeof value === "bigint" ? String(value) : value };
  } catch (error) {
    return failure(error);
  }
}

createInterface({ input: process.stdin })
  .on("line", async (line) => {
    const request = JSON.parse(line);
    const reply = await serve(request);
    process.stdout.write(`${JSON.stringify({ client: request.client, ...reply })}\n`);
  })
  .on("close", () => process.exit());
