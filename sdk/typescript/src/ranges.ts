import { field, keyOf } from "./bytes.js";
import type { Caller } from "./caller.js";
import type { Description } from "./cluster.js";
import { CapstanError, messageOf, OutcomeUnknownError } from "./errors.js";
import type { HttpRequest } from "./http.js";
import {
  type CallOptions,
  checkOptions,
  duration,
  parameter,
  positive,
  RANGE,
  type Range,
  READ,
  REQUEST,
  type ReadOptions,
  type RequestOptions,
} from "./options.js";
import { boundsQuery, type RowJson, type Rows } from "./rows.js";

export interface ScanOptions<K> extends Range<K>, ReadOptions {
  reverse?: boolean | undefined;
  /** The most rows to return. */
  limit?: number | undefined;
  /** Reads all pages at one instant, from a snapshot that the cluster holds for at most this long. */
  snapshotMs?: number | undefined;
}

/** @internal */
export const PAGE_ROWS = 1000;

/** @internal Returns the number of rows that a scan may return. */
export function rowLimit(limit: number | undefined): number {
  return limit === undefined ? Infinity : positive("limit", limit);
}

/** @internal */
export async function* scan<K, V, T>(
  caller: Caller,
  rows: Rows<K, V>,
  options: ScanOptions<K>,
  keysOnly: boolean,
  decode: (row: RowJson) => T,
): AsyncGenerator<T, void> {
  checkOptions(options, [...READ, ...RANGE, "reverse", "limit", "snapshotMs"]);
  const range =
    boundsQuery(rows.bounds(options)) + parameter("reverse", options.reverse) + parameter("keys_only", keysOnly);
  let position = parameter("snapshot", duration("snapshotMs", options.snapshotMs));
  let bound: Description | undefined;
  for (let left = rowLimit(options.limit); ; ) {
    const query = range + position + parameter("limit", Math.min(left, PAGE_ROWS));
    const request: HttpRequest = { method: "GET", path: `${rows.path}/keys`, query };
    const deadline = caller.cluster.deadline(options);
    const reply = await caller.read({ keyspace: rows.name, request, bound }, options, deadline);
    bound = reply.description;
    const page = reply.body as { rows: RowJson[]; cursor?: string };
    for (const row of page.rows) {
      options.signal?.throwIfAborted();
      if (rows.hides(keyOf(row), field(row, "value"))) continue;
      yield decode(row);
      if (--left === 0) return;
    }
    if (!page.cursor) return;
    position = parameter("cursor", page.cursor);
  }
}

interface Step {
  deleted: number;
  cursor?: string;
}

/** @internal */
export async function deleteRange<K, V>(
  caller: Caller,
  rows: Rows<K, V>,
  options: Range<K> & RequestOptions,
): Promise<number> {
  checkOptions(options, [...REQUEST, ...RANGE]);
  const range = boundsQuery(rows.bounds(options));
  let bound: Description | undefined;

  const send = async (before: Step, limits: CallOptions): Promise<Step> => {
    const deadline = caller.cluster.deadline(limits);
    const query = range + parameter("cursor", before.cursor);
    const request: HttpRequest = { method: "DELETE", path: `${rows.path}/keys`, query };
    // A keyspace with siblings takes no idempotency key for this route.
    request.once = (bound ?? (await caller.cluster.describe(rows.name, deadline))).siblings;
    const done = (step: Step) => ({ deleted: before.deleted + step.deleted, cursor: step.cursor });
    return caller.write({ keyspace: rows.name, request, bound, rows: [[rows.name]], done }, options, deadline);
  };

  // Settling a step continues with the remaining ones, so that it returns the call's result.
  const finish = async (first: Promise<Step>, limits: CallOptions): Promise<number> => {
    let step: Step | undefined;
    try {
      step = await first;
      bound ??= caller.cluster.known(rows.name);
      while (step.cursor) step = await send(step, limits);
      return step.deleted;
    } catch (error) {
      if (error instanceof OutcomeUnknownError) throw resumable(error as OutcomeUnknownError<Step>);
      if (!step) throw error;
      const message = `the deletion stopped after ${step.deleted} rows; repeat it: ${messageOf(error)}`;
      throw new CapstanError(error instanceof CapstanError ? error.code : "INTERRUPTED", message, { cause: error });
    }
  };

  const resumable = (error: OutcomeUnknownError<Step>) => {
    let rest: Promise<number> | undefined;
    const settle = async (limits: CallOptions = {}): Promise<number> => {
      const step = await error.settle(limits).catch((again: unknown) => {
        throw again instanceof OutcomeUnknownError ? wrap(again) : again;
      });
      rest ??= finish(Promise.resolve(step), limits);
      return rest.catch((later: unknown) => {
        if (later instanceof OutcomeUnknownError) return later.settle(limits) as Promise<number>;
        throw later;
      });
    };
    const wrap = ({ code, message, cause }: CapstanError) => new OutcomeUnknownError(code, message, cause, settle);
    return wrap(error);
  };

  return finish(send({ deleted: 0 }, options), options);
}
