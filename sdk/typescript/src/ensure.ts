import type { KeyspaceSpec } from "./client.js";
import type { Cluster } from "./cluster.js";
import { isOutage, OutcomeUnknownError, RefusedError } from "./errors.js";
import type { HttpRequest } from "./http.js";
import { type IndexStatus, listIndexes } from "./indexes.js";
import { causeOf, refusal } from "./nodes.js";
import { CALL, type CallOptions, checkOptions, keyspacePath } from "./options.js";
import type { Deadline } from "./time.js";

/** Creates a keyspace and its indexes. The node makes the changes that are needed, so settling repeats the call. */
export async function ensure(cluster: Cluster, name: string, spec: KeyspaceSpec, options: CallOptions = {}) {
  checkOptions(options, CALL);
  const deadline = cluster.deadline(options);
  const provide = () => put(cluster, name, spec, deadline);
  const { strong, created } = await provide();
  if (!strong) return; // With `anyLayout`, the node has ignored the indexes.
  await awaitBuilds(cluster, name, new Set(Object.keys(spec.indexes ?? {})), created, provide, deadline);
}

async function put(cluster: Cluster, name: string, spec: KeyspaceSpec, deadline: Deadline) {
  const request: HttpRequest = { method: "PUT", path: keyspacePath(name), body: toJson(spec) };
  let outcome = await cluster.nodes.send(request, deadline);
  if (outcome.failure?.code === "KEYSPACE_EXISTS" && (spec.feedMs ?? spec.feedMaxBytes) !== undefined) {
    // Only a second request has `feed_at_least`, because a node of release 4 refuses that field.
    const body = toJson({ ...spec, feedAtLeast: true });
    const extended = await cluster.nodes.send({ method: "PUT", path: request.path, body }, deadline);
    if (!extended.failure?.message.includes("feed_at_least")) outcome = extended;
  }
  const { failure, unknown, ...reply } = outcome;
  if (failure) {
    if (!unknown || ["KEYSPACE_EXISTS", "INDEX_EXISTS"].includes(failure.code)) throw refusal(failure, deadline);
    const message = `${failure.message}; the keyspace may have been created or changed, so call ensure again`;
    throw new OutcomeUnknownError(message, causeOf(failure, deadline), (again) => ensure(cluster, name, spec, again));
  }
  return { strong: cluster.learn(name, reply).strong, created: reply.status === 201 };
}

function toJson({ indexes = {}, ...options }: KeyspaceSpec & { feedAtLeast?: boolean }): string {
  if (Object.prototype.toString.call(indexes) !== "[object Object]" || !Object.values(indexes).every(Array.isArray)) {
    throw new TypeError('indexes must have an array of JSON pointers per name, such as { "by-status": ["/status"] }');
  }
  const body = Object.entries(options).map(([option, value]): [string, unknown] => [
    option.replace(/Ms$/, "Millis").replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    value,
  ]);
  const definitions = Object.entries(indexes).map(([name, fields]) => ({ name, fields }));
  if (definitions.length > 0) body.push(["indexes", definitions]);
  return JSON.stringify(Object.fromEntries(body));
}

/** Waits for the builds. Unless the keyspace is new, a shard that is down does not delay an application. */
async function awaitBuilds(
  cluster: Cluster,
  keyspace: string,
  waiting: Set<string>,
  created: boolean,
  provide: () => Promise<{ strong: boolean }>,
  deadline: Deadline,
) {
  for (let round = 2; waiting.size > 0; round++) {
    const listed = await listIndexes(cluster, keyspace, deadline).catch((error: unknown) => {
      if (error instanceof RefusedError && error.code === "KEYSPACE_GONE") return [];
      if (!isOutage(error)) throw error;
      return undefined;
    });
    const found = listed ?? [];
    for (const each of found) if (each.ready && waiting.delete(each.name)) warnIfEmpty(keyspace, each);
    const unknown = found.filter(
      (each) => waiting.has(each.name) && each.readyShards + each.silentShards.length >= each.shards,
    );
    if (waiting.size === 0) return;
    if ((unknown.length === waiting.size && !created) || !(await deadline.backOff(round))) {
      deadline.signal?.throwIfAborted();
      const names = `[${[...waiting].join(", ")}] of ${keyspace}`;
      const effect = "refuse queries until built; see kv index list";
      return console.warn(`Capstan: the indexes ${names} are not known to be ready, and ${effect}`);
    }
    // A conversion may have replaced the keyspace, which the node must then judge again.
    const vanished = listed && [...waiting].some((name) => !listed.some((each) => each.name === name));
    if (vanished && !(await provide()).strong) return;
  }
}

function warnIfEmpty(keyspace: string, index: IndexStatus) {
  if (index.skippedRows === 0 || index.indexedRows + index.oversizedRows > 0) return;
  const reason = `no row has all of its fields ${JSON.stringify(index.fields)}; check their spelling and case`;
  console.warn(`Capstan: the index ${index.name} of ${keyspace} is empty, because ${reason}`);
}
