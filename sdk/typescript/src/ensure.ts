import type { KeyspaceSpec } from "./client.js";
import type { Cluster } from "./cluster.js";
import { isOutage, OutcomeUnknownError, RefusedError } from "./errors.js";
import type { Reply } from "./http.js";
import { indexPath, listIndexes } from "./indexes.js";
import { causeOf, refusal } from "./nodes.js";
import { CALL, type CallOptions, checkOptions, keyspacePath } from "./options.js";
import type { Deadline } from "./time.js";

type Indexes = Map<string, readonly string[]>;

/** Creates a keyspace and its indexes unless they exist. Every step can be repeated, so settling starts again. */
export async function ensure(cluster: Cluster, name: string, spec: KeyspaceSpec, options: CallOptions = {}) {
  checkOptions(options, CALL);
  const indexes = indexesOf(name, spec);
  const deadline = cluster.deadline(options);
  const put = async (what: string, path: string, body: object): Promise<Reply> => {
    const request = { method: "PUT", path, body: JSON.stringify(body) } as const;
    const { failure, unknown, ...reply } = await cluster.nodes.send(request, deadline);
    if (!failure) return reply;
    if (!unknown || ["KEYSPACE_EXISTS", "INDEX_EXISTS"].includes(failure.code)) throw refusal(failure, deadline);
    const message = `${failure.message}; ${what} may have been created, so call ensure again`;
    throw new OutcomeUnknownError(message, causeOf(failure, deadline), (again) => ensure(cluster, name, spec, again));
  };
  const keyspace = await put("the keyspace", keyspacePath(name), optionsOf(spec));
  cluster.learn(name, keyspace);
  const absent = missing(name, indexes, keyspace);
  for (const [index, fields] of absent) {
    await put(`the index ${index}`, indexPath(name, index), { fields });
  }
  await awaitBuilds(cluster, name, new Set(indexes.keys()), absent.size > 0, deadline);
}

function optionsOf({ indexes: _, ...options }: KeyspaceSpec): object {
  const jsonName = (name: string) =>
    name.replace(/Ms$/, "Millis").replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [jsonName(name), value]));
}

function indexesOf(keyspace: string, { indexes = {}, mode, history }: KeyspaceSpec): Indexes {
  const example = 'such as { "by-status": ["/status", "/created"] }';
  if (Object.prototype.toString.call(indexes) !== "[object Object]") {
    throw new TypeError(`indexes must be an object with the fields of each name, ${example}`);
  }
  const entries = Object.entries(indexes);
  for (const [name, fields] of entries) {
    indexPath(keyspace, name);
    const isPointer = (field: unknown) => typeof field === "string" && /^(\/|$)/.test(field);
    if (!Array.isArray(fields) || fields.length === 0 || !fields.every(isPointer)) {
      throw new TypeError(`the index ${name} needs an array of JSON pointers, ${example}`);
    }
    if (mode === "eventual" || history) throw new TypeError("indexes need a STRONG keyspace without history");
  }
  return new Map(entries);
}

/** Returns the indexes to create. Throws before any is created if one has other fields. */
function missing(keyspace: string, wanted: Indexes, { body }: Reply): Indexes {
  const absent = new Map(wanted);
  for (const { name, fields } of (body as { indexes?: { name: string; fields: string[] }[] }).indexes ?? []) {
    const [has, needs] = [JSON.stringify(fields), JSON.stringify(wanted.get(name) ?? fields)];
    if (has !== needs) {
      const advice = "give the new index another name, or drop the old one first";
      throw new RefusedError(
        "INDEX_EXISTS",
        `the index ${name} of ${keyspace} has the fields ${has}, not ${needs}; ${advice}`,
      );
    }
    absent.delete(name);
  }
  return absent;
}

/** Waits for the builds. Unless this call began one, a shard that is down does not delay an application. */
async function awaitBuilds(
  cluster: Cluster,
  keyspace: string,
  waiting: Set<string>,
  changed: boolean,
  deadline: Deadline,
) {
  for (let round = 2; waiting.size > 0; round++) {
    const found = await listIndexes(cluster, keyspace, deadline).catch((error: unknown) => {
      if (!isOutage(error)) throw error;
      return [];
    });
    for (const { name, ready } of found) if (ready) waiting.delete(name);
    const unknown = found.filter(
      (each) => waiting.has(each.name) && each.readyShards + each.silentShards.length >= each.shards,
    );
    if (waiting.size === 0) return;
    if ((unknown.length === waiting.size && !changed) || !(await deadline.backOff(round))) {
      deadline.signal?.throwIfAborted();
      const names = `[${[...waiting].join(", ")}] of ${keyspace}`;
      const effect = "refuse queries until built; see kv index list";
      return console.warn(`Capstan: the indexes ${names} are not known to be ready, and ${effect}`);
    }
  }
}
