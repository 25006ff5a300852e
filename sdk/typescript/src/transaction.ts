import type { Binary, Data } from "./bytes.js";
import { ignore } from "./errors.js";
import { Hold } from "./hold.js";
import { Index } from "./indexes.js";
import type { Keyspace } from "./keyspace.js";
import {
  checkOptions,
  duration,
  EXPIRY,
  type Expiry,
  INT64_MAX,
  INT64_MIN,
  int64,
  RANGE,
  type Range,
} from "./options.js";
import { PAGE_ROWS, rowLimit } from "./ranges.js";
import type { Reads } from "./reads.js";
import { type Bounds, contains, type Rows } from "./rows.js";
import { evaluate, type RowWrite, readsStored } from "./writes.js";

export interface IncrementOptions {
  /** The lowest allowed sum. Otherwise the transaction fails with `OUT_OF_BOUNDS`. */
  min?: number | bigint | undefined;
  /** The highest allowed sum. */
  max?: number | bigint | undefined;
  /** The time to live, if the increment creates the row. */
  ttlMs?: number | undefined;
}

/**
 * One run of a transaction's body. Reads are repeatable, and see the writes made before them. Writes
 * stay in the client until the commit, so they need no `await`.
 */
export class Transaction {
  /** @internal The writes by keyspace and key. The arrays are replaced, so reads in flight keep theirs. */
  readonly writes = new Map<string, Map<Binary, readonly RowWrite[]>>();
  /** @internal */
  readonly holds = new Set<Hold>();
  /** @internal The first failed operation, which prevents the commit even if the body catches it. */
  failure: { error: unknown } | undefined;
  readonly #reads: Reads;
  #pending = 0;
  #ended = false;

  /** @internal */
  constructor(reads: Reads) {
    this.#reads = reads;
  }

  /** Returns a row's value, or undefined. Gets that start together, as in `Promise.all`, share a request. */
  get<K, V>(keyspace: Keyspace<K, V>, key: NoInfer<K>): Promise<V | undefined> {
    return this.#read(async () => {
      const rows = this.#rowsOf(keyspace);
      const encoded = rows.key(key);
      const writes = this.writes.get(rows.name)?.get(encoded) ?? [];
      const stored = readsStored(writes) ? await this.#reads.get(rows.name, encoded) : {};
      const { value } = evaluate(encoded, stored.value, writes);
      return () => (value === undefined ? undefined : rows.decodeValue(encoded, value));
    });
  }

  /** Returns the rows of a range. The commit fails if any row was since added to it, changed or deleted. */
  scan<K, V>(
    keyspace: Keyspace<K, V>,
    options: Range<NoInfer<K>> & { reverse?: boolean; limit?: number } = {},
  ): Promise<{ key: K; value: V }[]> {
    return this.#read(async () => {
      const rows = this.#rowsOf(keyspace);
      checkOptions(options, [...RANGE, "reverse", "limit"]);
      const found = await this.#scan(rows, rows.bounds(options), options.reverse === true, rowLimit(options.limit));
      return () => found.map(({ key, value }) => ({ key: rows.decodeKey(key), value: rows.decodeValue(key, value) }));
    });
  }

  put<K, V>(keyspace: Keyspace<K, V>, key: NoInfer<K>, value: NoInfer<V>, options: Expiry = {}): void {
    this.#write(keyspace, key, () => {
      checkOptions(options, EXPIRY);
      const { ttlMs, keepExpiry } = options;
      return { value: keyspace.rows.value(value), ttl: duration("ttlMs", ttlMs), keepExpiry };
    });
  }

  delete<K, V>(keyspace: Keyspace<K, V>, key: NoInfer<K>): void {
    this.#write(keyspace, key, () => ({ value: undefined }));
  }

  /** Adds to a decimal integer at the commit. Unless the body reads the row, it causes no conflicts. */
  increment<K, V>(
    keyspace: Keyspace<K, V>,
    key: NoInfer<K>,
    by: number | bigint = 1,
    options: IncrementOptions = {},
  ): void {
    this.#write(keyspace, key, () => {
      checkOptions(options, ["min", "max", "ttlMs"]);
      const [min, max] = [int64("min", options.min ?? INT64_MIN), int64("max", options.max ?? INT64_MAX)];
      if (min > max) throw new RangeError(`min ${min} is greater than max ${max}`);
      return { by: int64("by", by), min, max, ttl: duration("ttlMs", options.ttlMs) };
    });
  }

  /** Commits only if the lock has been neither released nor taken over, or throws `LockLostError`. */
  require(hold: Hold): void {
    this.#guarded(() => {
      if (!(hold instanceof Hold) || hold.lock.cluster !== this.#reads.caller.cluster) {
        throw new TypeError("require needs the awaited result of acquire or campaign, from the same client");
      }
      this.holds.add(hold);
    });
  }

  /**
   * @internal Reads rows, and passes their values to `decide`, which may write. Unlike `get`, it sees the
   * writes that the body has made while the read was in flight.
   */
  decide<K, V, T>(keyspace: Keyspace<K, V>, keys: K[], decide: (values: (Data | undefined)[]) => T): Promise<T> {
    return this.#read(async () => {
      const rows = this.#rowsOf(keyspace);
      const encoded = keys.map((key) => rows.key(key));
      const stored = await Promise.all(encoded.map((key) => this.#reads.get(rows.name, key)));
      const current = (key: Binary, i: number) =>
        evaluate(key, stored[i]?.value, this.writes.get(rows.name)?.get(key) ?? []).value;
      return () => decide(encoded.map(current));
    });
  }

  /** @internal Ends the body, and returns true if it has left reads in flight. */
  end(): boolean {
    this.#ended = true;
    return this.#pending > 0;
  }

  async #scan<K, V>(rows: Rows<K, V>, range: Bounds, reverse: boolean, limit: number) {
    const writes = new Map(this.writes.get(rows.name));
    const found = [];
    for (let rest: Bounds | undefined = range; rest && found.length < limit;) {
      const page = await this.#reads.page(rows.name, rest, reverse, Math.min(limit - found.length, PAGE_ROWS));
      const written = [...writes.keys()].filter((key) => contains(page.bounds, key));
      const keys = [...new Set([...page.rows.keys(), ...written])].sort();
      for (const key of reverse ? keys.reverse() : keys) {
        const { value } = evaluate(key, page.rows.get(key)?.value, writes.get(key) ?? []);
        if (value !== undefined && !rows.hides(key, value)) found.push({ key, value });
      }
      rest = page.rest;
    }
    return found.slice(0, limit);
  }

  /** Runs a read, which returns its decoder. A body may handle a row that it cannot decode. */
  #read<T>(fetch: () => Promise<() => T>): Promise<T> {
    this.#checkOpen();
    this.#pending++;
    const result = fetch().then(
      (decode) => {
        this.#pending--;
        return decode();
      },
      (error: unknown) => {
        this.#pending--;
        this.failure ??= { error };
        throw error;
      },
    );
    result.catch(ignore); // The transaction reports the failure of a read that nobody awaits.
    return result;
  }

  #write<K, V>(keyspace: Keyspace<K, V>, key: K, create: () => RowWrite): void {
    this.#guarded(() => {
      const encoded = this.#rowsOf(keyspace).key(key);
      const write = create();
      const writes = this.writes.get(keyspace.name) ?? new Map<Binary, readonly RowWrite[]>();
      this.writes.set(keyspace.name, writes.set(encoded, [...(writes.get(encoded) ?? []), write]));
    });
  }

  #guarded(action: () => void): void {
    this.#checkOpen();
    try {
      action();
    } catch (error) {
      this.failure ??= { error };
      throw error;
    }
  }

  #checkOpen(): void {
    if (this.#ended) throw new TypeError("the transaction has ended; await all of its work inside the body");
  }

  #rowsOf<K, V>(keyspace: Keyspace<K, V>): Rows<K, V> {
    const { caller } = this.#reads;
    if (keyspace instanceof Index) {
      throw new TypeError(
        "an index query cannot be part of a transaction; query first, and read the rows again with tx.get",
      );
    }
    if (keyspace?.caller?.cluster !== caller.cluster) {
      throw new TypeError("the first argument must be a keyspace of the same client");
    }
    if (keyspace.caller !== caller && !keyspace.caller.isDefault) {
      throw new TypeError(`${keyspace.name} belongs to another session; call transact on that session`);
    }
    return keyspace.rows;
  }
}
