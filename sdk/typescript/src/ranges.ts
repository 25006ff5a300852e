import { field, keyOf } from "./bytes.js";
import type { Caller, Write } from "./caller.js";
import type { Description } from "./cluster.js";
import { messageOf, OutcomeUnknownError, RefusedError } from "./errors.js";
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
import { Turns } from "./time.js";

/** The options that scans and index queries share. */
export interface PagingOptions extends ReadOptions {
  reverse?: boolean | undefined;
  /** The most rows to return. */
  limit?: number | undefined;
  /** Reads all pages at one instant, from a snapshot that the cluster holds for at most this long. */
  snapshotMs?: number | undefined;
}

export interface ScanOptions<K> extends Range<K>, PagingOptions {}

/** Some rows of a query. */
export interface Page<T> {
  rows: T[];
  /** URL-safe text that continues the query. Only its absence marks the last page. */
  cursor: string | undefined;
}

/** @internal */
export const PAGING = [...READ, "reverse", "limit", "snapshotMs"];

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
  checkOptions(options, [...PAGING, ...RANGE]);
  const source = { path: `${rows.path}/keys`, selection: boundsQuery(rows.bounds(options)), keysOnly };
  yield* eachRow(pages(caller, rows, source, options), options, decode);
}

/** @internal */
export async function* eachRow<T>(
  source: AsyncIterable<Page<RowJson>>,
  { signal }: CallOptions,
  decode: (row: RowJson) => T,
): AsyncGenerator<T, void> {
  for await (const page of source) {
    for (const row of page.rows) {
      signal?.throwIfAborted();
      yield decode(row);
    }
  }
}

/** @internal Returns the pages of a scan or query, which may be empty. All are from one keyspace, even if converted. */
export async function* pages<K, V>(
  caller: Caller,
  rows: Rows<K, V>,
  { path, selection, keysOnly, cursor }: { path: string; selection: string; keysOnly: boolean; cursor?: string },
  options: PagingOptions,
): AsyncGenerator<Page<RowJson>, void> {
  const fixed = selection + parameter("reverse", options.reverse) + parameter("keys_only", keysOnly);
  const first = parameter("snapshot", duration("snapshotMs", options.snapshotMs));
  let bound: Description | undefined;
  for (let left = rowLimit(options.limit); left > 0;) {
    const position = cursor ? parameter("cursor", cursor) : first;
    const query = fixed + position + parameter("limit", Math.min(left, PAGE_ROWS));
    const request: HttpRequest = { method: "GET", path, query };
    const deadline = caller.cluster.deadline(options);
    const reply = await caller.read({ keyspace: rows.name, request, bound }, options, deadline);
    bound = reply.description;
    if (bound.siblings) {
      const message = `the keyspace ${rows.name} stores siblings, so it cannot be scanned; read its counters, sets and maps by name`;
      throw new RefusedError("OPERATION_UNSUPPORTED", message);
    }
    const page = reply.body as Page<RowJson>;
    const visible = page.rows.filter((row) => !rows.hides(keyOf(row), field(row, "value")));
    cursor = page.cursor;
    left = cursor ? left - visible.length : 0;
    yield { rows: visible, cursor };
  }
}

/** @internal A range deletion, which continues from its last step when it is settled. */
export class RangeDeletion<K, V> {
  readonly #range: string;
  readonly #turns = new Turns();
  #bound: Description | undefined;
  #deleted = 0;
  /** Empty before the first step, and undefined after the last. */
  #cursor: string | undefined = "";
  #unknownStep: OutcomeUnknownError | undefined;

  constructor(
    readonly caller: Caller,
    readonly rows: Rows<K, V>,
    readonly options: Range<K> & RequestOptions,
  ) {
    checkOptions(options, [...REQUEST, ...RANGE]);
    this.#range = boundsQuery(rows.bounds(options));
  }

  async run(limits: CallOptions = {}): Promise<number> {
    try {
      await this.#turns.run("", this.caller.cluster.deadline(limits), async () => {
        while (this.#cursor !== undefined) await this.#step(limits);
      });
      return this.#deleted;
    } catch (error) {
      if (this.#cursor === "" && !this.#unknownStep) throw error;
      const message = `the deletion stopped after at least ${this.#deleted} rows: ${messageOf(error)}`;
      const cause = error instanceof OutcomeUnknownError ? error.cause : error;
      throw new OutcomeUnknownError(message, cause, (again) => this.run(again));
    }
  }

  async #step({ timeoutMs, signal }: CallOptions): Promise<void> {
    try {
      await (this.#unknownStep?.settle({ timeoutMs, signal }) ?? this.#send({ timeoutMs, signal }));
      this.#unknownStep = undefined;
    } catch (error) {
      if (error instanceof OutcomeUnknownError) this.#unknownStep = error;
      throw error;
    }
  }

  async #send(limits: CallOptions): Promise<void> {
    const { caller, rows } = this;
    const deadline = caller.cluster.deadline(limits);
    const query = this.#range + parameter("cursor", this.#cursor || undefined);
    // A keyspace with siblings takes no idempotency key for this route.
    const once = (this.#bound ?? (await caller.cluster.describe(rows.name, deadline))).siblings;
    const request: HttpRequest = { method: "DELETE", path: `${rows.path}/keys`, query, once };
    const done = (step: { deleted: number; cursor?: string }, description: Description) => {
      this.#deleted += step.deleted;
      this.#cursor = step.cursor;
      this.#bound = description;
    };
    const write: Write<void> = { keyspace: rows.name, request, bound: this.#bound, rows: [[rows.name]], done };
    return caller.write(write, this.options, deadline);
  }
}
