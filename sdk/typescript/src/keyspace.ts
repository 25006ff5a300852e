import { type Binary, base64, type Data, keyOf, printed, valueField } from "./bytes.js";
import type { Caller, Write } from "./caller.js";
import type { Description } from "./cluster.js";
import { Counter, CrdtMap, CrdtSet } from "./crdt.js";
import { RefusedError } from "./errors.js";
import type { Failure, HttpRequest, Reply } from "./http.js";
import { Index, type IndexStatus, listIndexes } from "./indexes.js";
import { Election, Lock, type LockOptions } from "./lock.js";
import { refusal } from "./nodes.js";
import {
  CALL,
  type CallOptions,
  CONDITION,
  type Condition,
  checkCondition,
  checkOptions,
  duration,
  EXPIRY,
  type Expiry,
  int64,
  parameter,
  type Range,
  READ,
  REQUEST,
  type ReadOptions,
  type RequestOptions,
} from "./options.js";
import { RangeDeletion, type ScanOptions, scan } from "./ranges.js";
import { date, keyQuery, type Row, type RowJson, type Rows } from "./rows.js";
import type { Deadline } from "./time.js";
import { Unique } from "./unique.js";
import { type WatchEvent, type WatchOptions, watch } from "./watch.js";

export interface WriteResult {
  /** The row's new version. A delete may have none. */
  version: string | undefined;
  /** True if an EVENTUAL keyspace already had a later write of the row, which wins. */
  superseded: boolean;
}

export type BatchWrite<K, V> =
  | ({ op: "put"; key: K; value: V } & Expiry & Condition)
  | ({ op: "delete"; key: K } & Condition)
  | { op: "increment"; key: K; by?: number | bigint; ttlMs?: number };

interface WrittenJson {
  version?: string;
  superseded?: boolean;
  value_text?: string;
}

const PUT = [...REQUEST, ...EXPIRY, ...CONDITION];
const DELETE = [...REQUEST, ...CONDITION];
const WITH_TTL = [...CALL, "onReceipt", "ttlMs"];
const BATCH_FIELDS = {
  put: ["op", "key", "value", ...EXPIRY, ...CONDITION],
  delete: ["op", "key", ...CONDITION],
  increment: ["op", "key", "by", "ttlMs"],
};

type TtlOptions = Omit<RequestOptions, "quorum"> & Pick<Expiry, "ttlMs">;

/**
 * The rows of one keyspace, as one session sees them. Every write is applied at most once. It either
 * returns, throws `OutcomeUnknownError`, or throws another error and has no effect.
 */
export class Keyspace<K = string, V = string> {
  readonly name: string;
  /** @internal */
  readonly caller: Caller;
  /** @internal */
  readonly rows: Rows<K, V>;

  /** @internal */
  constructor(caller: Caller, rows: Rows<K, V>) {
    this.name = rows.name;
    this.caller = caller;
    this.rows = rows;
  }

  /** Returns a row's value, or undefined if the row is absent. */
  async get(key: K, options: ReadOptions = {}): Promise<V | undefined> {
    checkOptions(options, READ);
    const encoded = this.rows.key(key);
    const { body } = await this.#get(encoded, options, this.#deadline(options));
    return body === undefined ? undefined : this.rows.decodeValue(encoded, body as Data);
  }

  /** Like `get`, but also returns the row's version and expiry. */
  async getRow(key: K, options: ReadOptions = {}): Promise<Row<K, V> | undefined> {
    checkOptions(options, READ);
    const encoded = this.rows.key(key);
    return this.#row(key, encoded, await this.#get(encoded, options, this.#deadline(options)));
  }

  /** Returns the values of up to 512 keys, in order. At level STRONG, they are read at one instant. */
  async getMany(keys: readonly K[], options: ReadOptions = {}): Promise<(V | undefined)[]> {
    checkOptions(options, READ);
    if (!Array.isArray(keys)) throw new TypeError("getMany needs an array of keys");
    const encoded = keys.map((key: K) => this.rows.key(key));
    if (encoded.length === 0) return [];
    const body = JSON.stringify({ gets: [...new Set(encoded)].map((key) => ({ key_base64: base64(key) })) });
    const request: HttpRequest = { method: "POST", path: `${this.rows.path}/batch`, body };
    const reply = await this.caller.read({ keyspace: this.name, request }, options, this.#deadline(options));
    const found = new Map((reply.body as { rows: RowJson[] }).rows.map((row) => [keyOf(row), row]));
    return encoded.map((key) => found.get(key)).map((row) => (row?.found ? this.rows.row(row).value : undefined));
  }

  async put(
    key: K,
    value: V,
    options: RequestOptions & Expiry & Condition = {},
  ): Promise<WriteResult & { version: string }> {
    checkOptions(options, PUT);
    const write = this.#write("PUT", "keys", this.rows.key(key), expiryQuery(options), written);
    write.request.headers = conditionHeaders(options);
    write.request.body = this.rows.value(value);
    return this.caller.write(write as Write<never>, options, this.#deadline(options));
  }

  /** Deletes a row, and succeeds also if there is none. */
  async delete(key: K, options: RequestOptions & Condition = {}): Promise<WriteResult> {
    checkOptions(options, DELETE);
    const write = this.#write("DELETE", "keys", this.rows.key(key), "", written);
    write.request.headers = conditionHeaders(options);
    return this.caller.write(write, options, this.#deadline(options));
  }

  /** Adds to a decimal integer, and returns the sum. An absent row counts as 0, and gets `ttlMs`. */
  async increment(key: K, by: number | bigint = 1, options: TtlOptions = {}): Promise<bigint> {
    checkOptions(options, WITH_TTL);
    const query = `&by=${int64("by", by)}${expiryQuery(options)}`;
    const write = this.#write("POST", "increment", this.rows.key(key), query, sum);
    return this.caller.write(write, options, this.#deadline(options));
  }

  /** Gives a row a new time to live, or with null, removes its expiry. Returns false if it is absent. */
  async touch(key: K, ttlMs: number | null, options: CallOptions = {}): Promise<boolean> {
    checkOptions(options, CALL);
    const query = ttlMs === null ? "&forever" : expiryQuery({ ttlMs });
    const write = this.#write("POST", "touch", this.rows.key(key), query, () => true);
    write.refused = (failure) => (failure.code === "ROW_ABSENT" ? false : fail(failure));
    return this.caller.write(write, options, this.#deadline(options));
  }

  /**
   * Replaces a row's value atomically with the result of `change`, and returns that. After a conflict,
   * `change` runs again. The row keeps its expiry, and `ttlMs` applies only to a new row.
   */
  async update(key: K, change: (value: V | undefined) => V | Promise<V>, options: TtlOptions = {}): Promise<V> {
    checkOptions(options, WITH_TTL);
    const encoded = this.rows.key(key);
    const query = expiryQuery({ ttlMs: options.ttlMs, keepExpiry: true });
    const deadline = this.#deadline(options);
    const { cluster } = this.caller;
    const message = `the row ${printed(encoded)} changed during the update, which wrote nothing; try again`;
    return cluster.updates.run(`${this.name}/${encoded}`, deadline, async () => {
      for (let round = 0; ; round++) {
        const conflict = { code: "TRANSACTION_CONFLICT", message };
        let repeat = false;
        const read = await this.#get(encoded, { level: "strong" }, deadline);
        const row = this.#row(key, encoded, read);
        const value = await change(row?.value);
        const write = this.#write("PUT", "keys", encoded, query, () => value, read.description);
        write.request.headers = conditionHeaders(row ? { ifVersion: row.version } : { ifExists: false });
        write.request.body = this.rows.value(value);
        write.refused = (failure) => {
          repeat = failure.code === "CONDITION_FAILED" || failure.code === "KEYSPACE_GONE";
          return fail(repeat ? { ...failure, ...conflict } : failure);
        };
        try {
          return await this.caller.write(write, options, deadline);
        } catch (error) {
          if (!(error instanceof RefusedError && repeat && (await deadline.backOff(round)))) throw error;
        }
      }
    });
  }

  /** Applies up to 512 writes of different keys atomically. The result of an increment has its `sum`. */
  async batch(
    writes: readonly BatchWrite<K, V>[],
    options: Omit<RequestOptions, "quorum"> = {},
  ): Promise<(WriteResult & { sum?: bigint })[]> {
    checkOptions(options, [...CALL, "onReceipt"]);
    if (writes.length === 0) return [];
    const body = JSON.stringify({ writes: writes.map((write) => this.#batchItem(write)) });
    return this.caller.write(
      {
        keyspace: this.name,
        request: { method: "POST", path: `${this.rows.path}/batch`, body },
        rows: writes.map((write) => [this.name, this.rows.key(write.key)]),
        done: ({ results }: { results: WrittenJson[] }) =>
          results.map((each) => (each.value_text ? { ...written(each), sum: sum(each) } : written(each))),
      },
      options,
      this.#deadline(options),
    );
  }

  /** Returns the rows of a range in key order, and fetches them in pages. Each page has its own deadline. */
  scan(options: ScanOptions<K> = {}): AsyncGenerator<Row<K, V>, void> {
    return scan(this.caller, this.rows, options, false, (json) => this.rows.row(json));
  }

  /** Like `scan`, but does not fetch the values. */
  keys(options: ScanOptions<K> = {}): AsyncGenerator<K, void> {
    return scan(this.caller, this.rows, options, true, (json) => this.rows.decodeKey(keyOf(json)));
  }

  /** Returns a secondary index, which `ensure` or an operator has created, without sending a request. */
  index(name: string): Index<K, V> {
    return new Index(this.caller, this.rows, name);
  }

  /** Returns the keyspace's indexes, with their progress and counts. */
  async indexes(options: CallOptions = {}): Promise<IndexStatus[]> {
    checkOptions(options, CALL);
    return listIndexes(this.caller.cluster, this.name, this.#deadline(options));
  }

  /** Returns the rows of this STRONG keyspace as claims, whose keys are unique values and whose values are owners. */
  unique(): Unique<K, V> {
    return new Unique(this);
  }

  /**
   * Deletes the rows with a prefix, or between `start` and `end`, and returns their number. It works in
   * steps, each with its own deadline, and is not atomic. If it stops midway, settling its error finishes it.
   */
  async deleteRange(options: Range<K> & RequestOptions): Promise<number> {
    return new RangeDeletion(this.caller, this.rows, options).run(options);
  }

  /** Returns changes as they happen, and resumes at any node after a failure. It starts when iterated. */
  watch(options: WatchOptions<K> = {}): AsyncGenerator<WatchEvent<K, V>, void> {
    return watch(this.caller, this.rows, options);
  }

  /** Returns a lock in a STRONG keyspace without history. */
  lock(name: string, options: LockOptions = {}): Lock {
    return new Lock(this.caller.cluster, this.name, name, options);
  }

  /** Returns an election in a STRONG keyspace without history, whose candidates have values. */
  election(name: string, options: LockOptions = {}): Election<V> {
    return new Election(this.caller.cluster, this.rows, name, options);
  }

  /** Returns a CRDT counter in an EVENTUAL keyspace with siblings. */
  counter(key: K): Counter {
    return new Counter(this.caller, this.rows, this.rows.key(key));
  }

  /** Returns a CRDT set of values in an EVENTUAL keyspace with siblings. */
  set(key: K): CrdtSet<V> {
    return new CrdtSet(this.caller, this.rows, this.rows.key(key));
  }

  /** Returns a CRDT map from text to values in an EVENTUAL keyspace with siblings. */
  map(key: K): CrdtMap<V> {
    return new CrdtMap(this.caller, this.rows, this.rows.key(key));
  }

  #deadline(options: CallOptions): Deadline {
    return this.caller.cluster.deadline(options);
  }

  #get(key: Binary, options: ReadOptions, deadline: Deadline) {
    const path = `${this.rows.path}/keys/-`;
    const request: HttpRequest = { method: "GET", path, query: keyQuery(key), expect: "bytes" };
    return this.caller.read({ keyspace: this.name, key, request }, options, deadline);
  }

  #row(key: K, encoded: Binary, { body, headers }: Reply): Row<K, V> | undefined {
    if (body === undefined) return undefined;
    return {
      key,
      value: this.rows.decodeValue(encoded, body as Data),
      version: headers?.get("etag")?.replace(/^W\/|"/g, "") ?? "",
      expiresAt: date(headers?.get("capstan-expires-at")),
    };
  }

  #write<T>(
    method: HttpRequest["method"],
    route: string,
    key: Binary,
    query: string,
    done: (body: WrittenJson) => T,
    bound?: Description,
  ): Write<T> {
    const request = { method, path: `${this.rows.path}/${route}/-`, query: keyQuery(key) + query };
    return { keyspace: this.name, request, rows: [[this.name, key]], done, bound };
  }

  #batchItem(write: BatchWrite<K, V>): object {
    if (!Object.hasOwn(BATCH_FIELDS, write.op)) throw new TypeError("op must be put, delete or increment");
    checkOptions(write, BATCH_FIELDS[write.op]);
    const options = write as Expiry & Condition;
    checkCondition(options);
    return {
      op: write.op,
      key_base64: base64(this.rows.key(write.key)),
      ...(write.op === "put" && valueField(this.rows.value(write.value))),
      ...(write.op === "increment" && { by: String(int64("by", write.by ?? 1)) }),
      ttl: duration("ttlMs", options.ttlMs),
      keep_expiry: options.keepExpiry,
      if_version: options.ifVersion,
      if_exists: options.ifExists,
    };
  }
}

function written(json: WrittenJson): WriteResult {
  return { version: json.version, superseded: json.superseded === true };
}

function sum(json: WrittenJson): bigint {
  return BigInt(json.value_text as string);
}

function fail(failure: Failure): never {
  throw refusal(failure);
}

function expiryQuery({ ttlMs, keepExpiry }: Expiry): string {
  return parameter("ttl", duration("ttlMs", ttlMs)) + parameter("keep_expiry", keepExpiry);
}

function conditionHeaders(condition: Condition): Record<string, string> | undefined {
  checkCondition(condition);
  if (condition.ifVersion !== undefined) return { "if-match": `"${condition.ifVersion}"` };
  if (condition.ifExists === undefined) return undefined;
  return { [condition.ifExists ? "if-match" : "if-none-match"]: "*" };
}
