import { keyOf } from "./bytes.js";
import type { Caller } from "./caller.js";
import type { Cluster } from "./cluster.js";
import { hasCode, OutcomeUnknownError } from "./errors.js";
import { causeOf, refusal } from "./nodes.js";
import { CALL, type CallOptions, checkOptions, keyspacePath, positive, segment } from "./options.js";
import { CONDITIONS, conditions, type QueryOptions } from "./queries.js";
import { eachRow, PAGING, type Page, pages } from "./ranges.js";
import type { Row, RowJson, Rows } from "./rows.js";
import type { Deadline } from "./time.js";

/** The state of an index. The counts lack the rows of `silentShards`, and those that a build has yet to reach. */
export interface IndexStatus {
  name: string;
  fields: string[];
  /** True if the index serves queries. */
  ready: boolean;
  shards: number;
  readyShards: number;
  /** The shards that have not reported. */
  silentShards: number[];
  indexedRows: number;
  /** The rows that queries do not find, because they are not JSON or lack a field. */
  skippedRows: number;
  /** The rows that queries do not find, because their fields exceed a limit. */
  oversizedRows: number;
  entryBytes: number;
}

/**
 * A secondary index, which finds rows by fields of their JSON values. Until it is ready, queries throw
 * `RefusedError` with `INDEX_BUILDING`. A query is never part of a transaction, even inside a body.
 */
export class Index<K = string, V = string> {
  readonly name: string;
  readonly #caller: Caller;
  readonly #rows: Rows<K, V>;
  readonly #path: string;

  /** @internal */
  constructor(caller: Caller, rows: Rows<K, V>, name: string) {
    this.name = name;
    this.#caller = caller;
    this.#rows = rows;
    this.#path = `${rows.path}/indexes/${segment("secondary index", name)}`;
  }

  /** Returns the rows that match in the index's order, and fetches them in pages. Each page has its own deadline. */
  async *query(options: QueryOptions<K> = {}): AsyncGenerator<Row<K, V>, void> {
    yield* eachRow(this.#pages(options, false), options, (json) => this.#rows.row(json));
  }

  /** Like `query`, but does not fetch the values. */
  async *keys(options: QueryOptions<K> = {}): AsyncGenerator<K, void> {
    yield* eachRow(this.#pages(options, true), options, (json) => this.#rows.decodeKey(keyOf(json)));
  }

  /** Returns up to `limit` rows, from the start or after the `cursor` of an earlier page of the same query. */
  async page(
    options: QueryOptions<K> & { limit: number; cursor?: string | null | undefined },
  ): Promise<Page<Row<K, V>>> {
    checkOptions(options, [...PAGING, ...CONDITIONS, "cursor"]);
    const { cursor, ...query } = options;
    positive("limit", query.limit);
    if (cursor && (typeof cursor !== "string" || !cursor.isWellFormed())) {
      throw new TypeError("cursor must be the cursor of a page");
    }
    for await (const page of this.#pages(query, false, cursor ?? undefined)) {
      if (page.rows.length > 0) return { rows: page.rows.map((json) => this.#rows.row(json)), cursor: page.cursor };
    }
    return { rows: [], cursor: undefined };
  }

  /** Returns the index's fields, progress and counts, or throws `RefusedError` with `INDEX_UNKNOWN`. */
  async status(options: CallOptions = {}): Promise<IndexStatus> {
    checkOptions(options, CALL);
    const { cluster } = this.#caller;
    return statusOf((await cluster.call({ method: "GET", path: this.#path }, cluster.deadline(options))).body);
  }

  /** Deletes the index, but no rows. Returns false if it did not exist. Needs the admin role. */
  async drop(options: CallOptions = {}): Promise<boolean> {
    checkOptions(options, CALL);
    const { cluster } = this.#caller;
    const deadline = cluster.deadline(options);
    const found = await cluster.call({ method: "GET", path: this.#path }, deadline).catch((error: unknown) => {
      if (!hasCode(error, "INDEX_UNKNOWN")) throw error;
    });
    return found ? this.#drop((found.body as { id: number }).id, deadline) : false;
  }

  /** With the id, a delayed or repeated request cannot drop a later index of the same name. */
  async #drop(id: number, deadline: Deadline): Promise<boolean> {
    const { cluster } = this.#caller;
    const request = { method: "DELETE", path: this.#path, query: `&id=${id}` } as const;
    const { failure, unknown } = await cluster.nodes.send(request, deadline);
    if (!failure) return true;
    if (!unknown) throw refusal(failure, deadline);
    const message = `${failure.message}; the index may have been dropped, so call settle()`;
    const settle = async (options?: CallOptions): Promise<boolean> => this.#drop(id, cluster.deadline(options));
    throw new OutcomeUnknownError(message, causeOf(failure, deadline), settle);
  }

  #pages(options: QueryOptions<K>, keysOnly: boolean, cursor?: string): AsyncGenerator<Page<RowJson>, void> {
    checkOptions(options, [...PAGING, ...CONDITIONS]);
    const source = { path: `${this.#path}/rows`, selection: conditions(this.#rows, options), keysOnly, cursor };
    return pages(this.#caller, this.#rows, source, options);
  }
}

/** @internal */
export async function listIndexes(cluster: Cluster, keyspace: string, deadline: Deadline): Promise<IndexStatus[]> {
  const { body } = await cluster.call({ method: "GET", path: `${keyspacePath(keyspace)}/indexes` }, deadline);
  return (body as { indexes: unknown[] }).indexes.map(statusOf);
}

function statusOf(json: unknown): IndexStatus {
  const { id: _id, ...fields } = json as { id: number };
  const camelCase = (name: string) => name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
  return Object.fromEntries(
    Object.entries(fields as object).map(([name, value]) => [camelCase(name), value]),
  ) as IndexStatus;
}
