import type { Caller, Write } from "./caller.js";
import type { Description } from "./cluster.js";
import type { HttpRequest, Reply } from "./http.js";
import { keyspacePath } from "./options.js";
import type { Deadline } from "./time.js";

/** A step of the route `/transact`. */
export type Step = { op: string } & Record<string, unknown>;

/** Returns the fields that tie a step to one incarnation of a keyspace. */
export function within({ name, incarnation }: Description) {
  return { keyspace: name, incarnation };
}

/** Returns a transaction, whose path names the keyspace `bound`. */
export function transaction(bound: Description, steps: readonly Step[]) {
  const path = `${keyspacePath(bound.name)}/transact`;
  const request: HttpRequest = { method: "POST", path, body: JSON.stringify({ steps }) };
  return { keyspace: bound.name, bound, request } satisfies Partial<Write<unknown>>;
}

/** Sends a transaction that writes nothing. */
export function readSteps(caller: Caller, bound: Description, steps: Step[], deadline: Deadline): Promise<Reply> {
  return caller.read({ ...transaction(bound, steps), transaction: true }, {}, deadline);
}
