import { type Binary, base64, type Data, field, fromBinary, toBinary, toBytes, valueField } from "./bytes.js";
import { Caller } from "./caller.js";
import type { Cluster, Description } from "./cluster.js";
import { encode, text } from "./codec.js";
import { ignore, isOutage, OutcomeUnknownError, RefusedError } from "./errors.js";
import { Hold, tokenOf } from "./hold.js";
import { randomId } from "./ids.js";
import { refusal } from "./nodes.js";
import { CALL, type CallOptions, checkOptions, keyspacePath, positive } from "./options.js";
import { keyQuery, type RowJson, type Rows } from "./rows.js";
import { type Step, transaction } from "./steps.js";
import { type Deadline, jitter, sleep, TIMER_MAX } from "./time.js";

export interface LockOptions {
  /** How long the lock outlives a holder that stops renewing it. At least 1 second; the default is 10. */
  ttlMs?: number | undefined;
}

/**
 * @internal The two rows of a lock. Renewals write only the liveness row, so the holder row's version
 * stays the same until the lock is released or taken over. All client libraries share this layout.
 */
export class LockRows {
  readonly holder: Binary;
  readonly alive: Binary;
  readonly ttlMs: number;

  constructor(
    readonly cluster: Cluster,
    readonly keyspace: string,
    readonly kind: "lock" | "election",
    readonly name: string,
    options: LockOptions,
  ) {
    checkOptions(options, ["ttlMs"]);
    if (typeof name !== "string" || !/^[^}]+$/.test(name)) {
      throw new TypeError(`the name of the ${kind} must be nonempty text without }`);
    }
    const prefix = toBinary(encode(text, `{${name}}${kind}/`, "name"));
    this.holder = `${prefix}capstan.holder`;
    this.alive = `${prefix}capstan.alive`;
    this.ttlMs = positive("ttlMs", options.ttlMs ?? 10_000, TIMER_MAX);
    if (this.ttlMs < 1000) throw new RangeError(`ttlMs must be at least 1000, not ${this.ttlMs}`);
  }

  /** Sends steps outside any session, and returns the result of `done`, or undefined if a condition fails. */
  write<T>(bound: Description, steps: Step[], deadline: Deadline, done: (results: RowJson[]) => T) {
    return new Caller(this.cluster).write<T | undefined>(
      {
        ...transaction(bound, steps),
        rows: [],
        done: ({ results }: { results: RowJson[] }) => done(results),
        refused(failure) {
          if (failure.code !== "CONDITION_FAILED") throw refusal(failure);
          return undefined;
        },
      },
      {},
      deadline,
    );
  }

  putAlive(id: string, condition: object): Step {
    return { op: "put", key_base64: base64(this.alive), value: id, ttl: `${this.ttlMs}ms`, ...condition };
  }

  async acquire(value: Data, options: CallOptions): Promise<Hold> {
    checkOptions(options, CALL);
    const { timeoutMs, signal } = options;
    const end = performance.now() + (timeoutMs === undefined ? Infinity : positive("timeoutMs", timeoutMs));
    let outage: unknown;
    for (let round = 0; round === 0 || performance.now() < end; round++) {
      // The last attempt gets a second, so that a taken lock is not reported as an outage.
      const limit = Math.min(this.cluster.timeoutMs, Math.max(1000, end - performance.now()));
      try {
        const hold = await this.tryAcquire(value, { timeoutMs: limit, signal });
        if (hold) return hold;
        outage = undefined;
      } catch (error) {
        // If no node has ever answered, the URLs may be wrong, and waiting forever would hide that.
        if (!isOutage(error) || (end === Infinity && !this.cluster.known(this.keyspace))) throw error;
        outage = error;
      }
      await sleep(Math.min(jitter(25, round, 250), end - performance.now()), signal);
    }
    signal?.throwIfAborted();
    throw outage ?? new RefusedError("LOCK_HELD", `the ${this.kind} ${this.name} was not free within ${timeoutMs} ms`);
  }

  async tryAcquire(value: Data, options: CallOptions): Promise<Hold | undefined> {
    checkOptions(options, CALL);
    const deadline = this.cluster.deadline(options);
    // Waiters only read, because a queued write of the holder row would delay the holder's transactions.
    const path = `${keyspacePath(this.keyspace)}/keys/-`;
    const request = { method: "GET", path, query: keyQuery(this.alive), expect: "bytes" } as const;
    const read = { keyspace: this.keyspace, request };
    const { body, description } = await new Caller(this.cluster).read(read, { level: "strong" }, deadline);
    if (body !== undefined) return undefined;
    try {
      const hold = await this.#attempt(value, description, deadline);
      if (!hold || hold.held) return hold;
      await hold.release().catch(ignore); // The TTL passed before the response arrived.
      return undefined;
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error;
      this.#abandon(error as OutcomeUnknownError<Hold | undefined>);
      options.signal?.throwIfAborted();
      const message = `the ${this.kind} ${this.name} was not acquired, because no node confirmed it in time`;
      throw new RefusedError("UNAVAILABLE", message, { cause: error });
    }
  }

  /** Settles an acquisition in the background and releases it, so that nobody waits for its TTL. */
  #abandon(acquisition: OutcomeUnknownError<Hold | undefined>): void {
    acquisition
      .settle({ timeoutMs: Math.min(this.ttlMs, 30_000) })
      .then((hold) => hold?.release())
      .catch(ignore);
  }

  #attempt(value: Data, bound: Description, deadline: Deadline): Promise<Hold | undefined> {
    const id = randomId();
    const holder = valueField(fromBinary(id + toBinary(value)));
    const steps = [this.putAlive(id, { if_exists: false }), { op: "put", key_base64: base64(this.holder), ...holder }];
    const sentAt = performance.now();
    return this.write(bound, steps, deadline, (rows) => new Hold(this, bound, id, rows[1] as RowJson, sentAt));
  }
}

/** A lock that transactions can require. It is neither fair nor reentrant. */
export class Lock {
  readonly #rows: LockRows;

  /** @internal */
  constructor(cluster: Cluster, keyspace: string, name: string, options: LockOptions) {
    this.#rows = new LockRows(cluster, keyspace, "lock", name, options);
  }

  /** Waits for the lock, also through outages. With `timeoutMs`, it then throws `LOCK_HELD`. */
  acquire(options: CallOptions = {}): Promise<Hold> {
    return this.#rows.acquire("", options);
  }

  /** Returns undefined if the lock is taken. */
  tryAcquire(options: CallOptions = {}): Promise<Hold | undefined> {
    return this.#rows.tryAcquire("", options);
  }
}

/** A lock whose holder, the leader, publishes a value. */
export class Election<V> {
  readonly #lock: LockRows;
  readonly #rows: Rows<unknown, V>;

  /** @internal */
  constructor(cluster: Cluster, rows: Rows<unknown, V>, name: string, options: LockOptions) {
    this.#lock = new LockRows(cluster, rows.name, "election", name, options);
    this.#rows = rows;
  }

  /** Waits to become the leader, like `Lock.acquire`. Release the hold to resign. */
  async campaign(value: V, options: CallOptions = {}): Promise<Hold> {
    return this.#lock.acquire(this.#rows.value(value), options);
  }

  /** Returns the leader's value and token, or undefined if there is no leader. */
  async leader(options: CallOptions = {}): Promise<{ value: V; token: bigint } | undefined> {
    checkOptions(options, CALL);
    const { cluster, keyspace, holder, alive } = this.#lock;
    const deadline = cluster.deadline(options);
    const steps = [holder, alive].map((key) => ({ op: "get", key_base64: base64(key) }));
    const read = { ...transaction(await cluster.describe(keyspace, deadline), steps), bound: undefined };
    const { body } = await new Caller(cluster).read({ ...read, transaction: true }, {}, deadline);
    const [leader, liveness] = (body as { results: RowJson[] }).results;
    if (!leader?.found || !liveness?.found) return undefined;
    const value = toBytes(field(leader, "value") ?? "").slice(32);
    return { value: this.#rows.decodeValue(holder, value), token: tokenOf(leader.version) };
  }
}
