import { field, keyOf } from "./bytes.js";
import type { Caller } from "./caller.js";
import { ignore, isOutage } from "./errors.js";
import type { Failure, HttpRequest } from "./http.js";
import { refusal } from "./nodes.js";
import { CALL, type CallOptions, checkOptions, type Prefix, parameter } from "./options.js";
import { boundsQuery, date, keyQuery, type Rows } from "./rows.js";
import { jitter, onTimeoutOrAbort, sleep } from "./time.js";

/** Where to start: at the present, at the feed's oldest change, or with the existing rows. */
export type Start = "now" | "oldest" | "scan";

export interface WatchOptions<K> extends CallOptions {
  key?: K | undefined;
  prefix?: Prefix<K> | undefined;
  /** The default is `now`. The others need a change feed. */
  start?: Start | undefined;
  /** The bookmark of an earlier event to resume after. It takes precedence over `start`. */
  after?: string | undefined;
  /** Gives changes their previous values. The keyspace needs `feedPrevious` or history. */
  previous?: boolean | undefined;
}

/** A change of one row. `cause`, `time` and `expiresAt` need a change feed. */
export type Change<K, V> = ({ type: "put"; value: V } | { type: "delete"; value?: undefined }) & {
  key: K;
  version: string | undefined;
  cause: "put" | "delete" | "expiry" | "touch" | "existing" | undefined;
  time: Date | undefined;
  expiresAt: Date | undefined;
  /** False without the option `previous`, for a row of the initial scan, and if the feed did not record the value. */
  previousKnown: boolean;
  /**
   * The value that the change replaced or removed, or undefined if there was no row. Reading it throws
   * unless `previousKnown`, and if the codec cannot decode it. A copy of the change lacks an unknown value.
   */
  readonly previous: V | undefined;
};

/**
 * A change, or a marker: `ready` once the watch has started, `scanned` after the existing rows, and
 * `progress` as a heartbeat. Resuming from a bookmark may repeat changes, but never skips one.
 */
export type WatchEvent<K, V> = (Change<K, V> | { type: "ready" | "scanned" | "progress" }) & {
  bookmark: string;
};

/** @internal */
export interface ChangeJson {
  op: "put" | "delete";
  version?: string;
  cause?: Change<unknown, unknown>["cause"];
  time?: string;
  expires_at?: string;
  existed?: boolean;
}

/** A node sends an event every 10 seconds, so a longer silence means that it hangs or is cut off. */
const SILENCE_MAX_MS = 15_000;

/** The property `previous` of a change that lacks the value. It is not enumerable, so that copies omit it. */
const PREVIOUS_UNKNOWN: PropertyDescriptor = {
  enumerable: false,
  get() {
    throw new Error(
      "the previous value is unknown: the option previous was not passed, the row belongs to the initial scan, " +
        "or the feed did not record it; check previousKnown first",
    );
  },
};

/** @internal Returns a decoded change, or undefined for a row that is not the application's. */
export function decodeChange<K, V>(rows: Rows<K, V>, json: ChangeJson): Change<K, V> | undefined {
  const key = keyOf(json);
  const value = field(json, "value");
  if (rows.hides(key, value)) return undefined;
  const { version, cause } = json;
  const previousKnown = json.existed !== undefined;
  const times = { time: date(json.time), expiresAt: date(json.expires_at) };
  const rest = { key: rows.decodeKey(key), version, cause, ...times, previousKnown };
  const change =
    json.op === "put"
      ? { type: "put", value: rows.decodeValue(key, value ?? ""), ...rest }
      : { type: "delete", ...rest };
  return Object.defineProperty(change, "previous", previousKnown ? previous(rows, json) : PREVIOUS_UNKNOWN) as Change<
    K,
    V
  >;
}

function previous<K, V>(rows: Rows<K, V>, json: ChangeJson): PropertyDescriptor {
  try {
    const value = json.existed ? rows.decodeValue(keyOf(json), field(json, "previous") ?? "") : undefined;
    return { enumerable: true, value };
  } catch (error) {
    // Only code that reads or copies the value fails. A copy without it would claim that there was no row.
    return {
      enumerable: true,
      get() {
        throw error;
      },
    };
  }
}

/** @internal */
export async function* watch<K, V>(
  caller: Caller,
  rows: Rows<K, V>,
  options: WatchOptions<K>,
): AsyncGenerator<WatchEvent<K, V>, void> {
  checkOptions(options, [...CALL, "key", "prefix", "start", "after", "previous"]);
  const { cluster } = caller;
  const { signal } = options;
  const query =
    ("key" in options ? keyQuery(rows.key(options.key as K)) : "") +
    boundsQuery(rows.bounds({ prefix: options.prefix })) +
    parameter("from", options.start) +
    parameter("previous", options.previous);
  let bookmark = options.after ?? "";
  let started = false;
  for (let failures = 0; ; failures++) {
    try {
      const resumed = query + parameter("after", bookmark || undefined);
      const request: HttpRequest = { method: "GET", path: `${rows.path}/watch`, query: resumed, expect: "stream" };
      const { body } = await cluster.call(request, cluster.deadline(options));
      let token: string | undefined;
      for await (const { event, data, id } of serverEvents(body as ReadableStream<Uint8Array>, signal)) {
        if (event === "failure") {
          const { error } = JSON.parse(data) as { error: Failure };
          if (error.retryable || error.outcome === "unknown") break;
          throw refusal(error);
        }
        if (event !== "ready") failures = 0;
        const { changes = [], session } = JSON.parse(data || "{}") as { changes?: ChangeJson[]; session?: string };
        caller.observe(session, token);
        token = session ?? token;
        for (const json of changes) {
          signal?.throwIfAborted();
          const change = decodeChange(rows, json);
          // An id stands for its whole event, so only the last change may carry it.
          if (change) yield Object.assign(change, { bookmark: json === changes.at(-1) ? id : bookmark });
        }
        bookmark = id || bookmark;
        if (event === "scanned" || event === "progress" || (event === "ready" && !started)) {
          yield { type: event, bookmark };
        }
        started = true;
      }
      signal?.throwIfAborted();
      cluster.nodes.rotate();
    } catch (error) {
      if (!started || !isOutage(error)) throw error;
    }
    await sleep(jitter(50, failures, 2000), signal);
  }
}

/** Returns the complete events of a stream, until it ends, breaks, falls silent or is aborted. */
async function* serverEvents(body: ReadableStream<Uint8Array>, signal: AbortSignal | undefined) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  const close = () => reader.cancel().catch(ignore);
  try {
    for (let buffer = ""; !signal?.aborted;) {
      const cancel = onTimeoutOrAbort(SILENCE_MAX_MS, signal, close);
      const chunk = await reader.read().catch(ignore).finally(cancel);
      if (!chunk || chunk.done) return;
      const blocks = (buffer + decoder.decode(chunk.value, { stream: true })).split("\n\n");
      buffer = blocks.pop() ?? "";
      for (const block of blocks) {
        const lines = block.split("\n");
        const line = (name: string) => lines.find((each) => each.startsWith(name))?.slice(name.length) ?? "";
        yield { event: line("event: "), data: line("data: "), id: line("id: ") };
      }
    }
  } finally {
    close();
  }
}
