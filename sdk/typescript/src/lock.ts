import { type Binary, base64, type Data, field, fromBinary, toBinary, toBytes, valueField } from "./bytes.js";
import { Caller } from "./caller.js";
import type { Cluster, Description } from "./cluster.js";
import { encode, text } from "./codec.js";
import { hasCode, ignore, isOutage, LockLostError, OutcomeUnknownError, RefusedError } from "./errors.js";
import { randomId } from "./ids.js";
import { refusal } from "./nodes.js";
import { CALL, type CallOptions, checkOptions, positive } from "./options.js";
import type { RowJson, Rows } from "./rows.js";
import { type Step, transaction, within } from "./steps.js";
import { Deadline, jitter, sleep, TIMER_MAX } from "./time.js";

export interface LockOptions {
  /** How long the lock outlives a holder that stops renewing it. The default is 10 seconds. */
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
    this.holder = `${prefix}holder`;
    this.alive = `${prefix}alive`;
    this.ttlMs = positive("ttlMs", options.ttlMs ?? 10_000, TIMER_MAX);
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
    const waiting = new Deadline(options.timeoutMs ?? TIMER_MAX, options.signal);
    const expired = () => options.timeoutMs !== undefined && waiting.remaining() <= 0;
    for (let round = 0; ; round++) {
      try {
        const hold = await this.tryAcquire(value, { signal: options.signal }, expired);
        if (hold) return hold;
      } catch (error) {
        // An outage ends only the first attempt, which reveals a wrong address.
        if (!(error instanceof RefusedError) || round === 0 || !isOutage(error)) throw error;
      }
      const pause = jitter(20, round, Math.min(500, this.ttlMs));
      await sleep(options.timeoutMs === undefined ? pause : Math.min(pause, waiting.remaining()), options.signal);
      options.signal?.throwIfAborted();
      if (expired()) {
        const message = `the ${this.kind} ${this.name} was not free within ${options.timeoutMs} ms`;
        throw new RefusedError("DEADLINE_EXCEEDED", message);
      }
    }
  }

  /** Makes one attempt. Its outcome is settled, or the caller would wait for its own lock. */
  async tryAcquire(value: Data, options: CallOptions, givesUp = () => true): Promise<Hold | undefined> {
    checkOptions(options, CALL);
    let outcome = this.#attempt(value, this.cluster.deadline(options));
    for (let round = 0; ; round++) {
      try {
        const hold = await outcome;
        if (!hold || hold.held) return hold;
        await hold.release().catch(ignore); // The TTL passed before the response arrived.
        return undefined;
      } catch (error) {
        if (error instanceof RefusedError && error.code === "KEYSPACE_GONE" && round < 3) {
          outcome = this.#attempt(value, this.cluster.deadline(options));
          continue;
        }
        const open = error instanceof OutcomeUnknownError && (isOutage(error) || round === 0);
        if (!open || options.signal?.aborted || givesUp()) throw error;
        await sleep(jitter(20, round, 500), options.signal);
        outcome = error.settle(options) as Promise<Hold | undefined>;
      }
    }
  }

  async #attempt(value: Data, deadline: Deadline): Promise<Hold | undefined> {
    const bound = await this.cluster.describe(this.keyspace, deadline);
    const id = randomId();
    const holder = valueField(fromBinary(id + toBinary(value)));
    const steps = [this.putAlive(id, { if_exists: false }), { op: "put", key_base64: base64(this.holder), ...holder }];
    const sentAt = performance.now();
    return this.write(bound, steps, deadline, (rows) => new Hold(this, bound, id, rows[1] as RowJson, sentAt));
  }
}

/** Returns a version as Java's `Version.number()` does: the log index, and ten bits of position. */
function tokenOf(version: string): bigint {
  return (BigInt(`0x${version.slice(2, 18)}`) << 10n) | BigInt(`0x${version.slice(18)}`);
}

/** One acquisition of a lock, which is renewed in the background until it is released or lost. */
export class Hold implements AsyncDisposable {
  /** The fencing token, which is greater for every later acquisition. */
  readonly token: bigint;
  /** Aborts when the lock is lost or released. Only `tx.require` is safe against pauses. */
  readonly signal: AbortSignal;
  /** @internal */
  readonly lock: LockRows;
  /** @internal */
  readonly bound: Description;
  readonly #id: string;
  readonly #version: string;
  readonly #ended = new AbortController();
  #renewedAt = 0;
  #timers: ReturnType<typeof setTimeout>[] = [];
  #released = false;

  /** @internal */
  constructor(lock: LockRows, bound: Description, id: string, holder: RowJson, sentAt: number) {
    this.lock = lock;
    this.bound = bound;
    this.#id = id;
    this.#version = holder.version;
    this.token = tokenOf(holder.version);
    this.signal = this.#ended.signal;
    this.#renewed(sentAt);
  }

  /** False once the lock is released, lost, or has not been renewed for its TTL. */
  get held(): boolean {
    return !this.signal.aborted && this.#remaining() > 0;
  }

  /** Frees the lock, unless it was taken over. If this fails, the lock expires after its TTL. */
  async release(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL);
    this.#end("was released");
    if (this.#released) return;
    const steps = [
      { ...this.check(), op: "delete" },
      { op: "delete", key_base64: base64(this.lock.alive) },
    ];
    await this.lock.write(this.bound, steps, this.lock.cluster.deadline(options), ignore).catch((error) => {
      if (!hasCode(error, "KEYSPACE_GONE", "KEYSPACE_UNKNOWN")) throw error;
    });
    this.#released = true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** @internal Returns the step that fails once the lock has been released or taken over. */
  check(): Step {
    return { op: "check", ...within(this.bound), key_base64: base64(this.lock.holder), if_version: this.#version };
  }

  /** @internal */
  lost(reason: string): LockLostError {
    return new LockLostError(`the ${this.lock.kind} ${this.lock.name} with token ${this.token} ${reason}`);
  }

  #remaining(): number {
    return this.#renewedAt + this.lock.ttlMs - performance.now();
  }

  /** Counts the TTL from the time when the request was sent, which is before the cluster does. */
  #renewed(sentAt: number): void {
    this.#renewedAt = sentAt;
    this.#renewIn(this.#remaining() - (this.lock.ttlMs * 2) / 3);
  }

  #renewIn(millis: number): void {
    this.#timers.forEach(clearTimeout);
    if (this.signal.aborted) return;
    this.#timers = [
      setTimeout(() => this.#renew(), Math.max(0, millis)),
      setTimeout(() => this.#end("was not renewed within its TTL"), Math.max(0, this.#remaining())),
    ];
    // A forgotten hold must not keep the process, and with it the lock, alive.
    for (const timer of this.#timers) (timer as { unref?: () => void }).unref?.();
  }

  async #renew(): Promise<void> {
    if (!this.held) return this.#end("was not renewed within its TTL");
    const { lock } = this;
    const sentAt = performance.now();
    const steps = [this.check(), lock.putAlive(this.#id, { if_value: this.#id })];
    try {
      const deadline = new Deadline(Math.max(1, Math.min(this.#remaining(), lock.cluster.timeoutMs)));
      if (await lock.write(this.bound, steps, deadline, () => true)) this.#renewed(sentAt);
      else this.#end("has expired or was taken over");
    } catch (error) {
      if (hasCode(error, "KEYSPACE_GONE", "KEYSPACE_UNKNOWN")) this.#end("was dropped with its keyspace");
      else this.#renewIn(lock.ttlMs / 20);
    }
  }

  #end(reason: string): void {
    this.#timers.forEach(clearTimeout);
    this.#ended.abort(this.lost(reason));
  }
}

/** A lock that transactions can require. It is neither fair nor reentrant. */
export class Lock {
  readonly #rows: LockRows;

  /** @internal */
  constructor(cluster: Cluster, keyspace: string, name: string, options: LockOptions) {
    this.#rows = new LockRows(cluster, keyspace, "lock", name, options);
  }

  /** Waits for the lock: without a limit, or for `timeoutMs`, and then throws `DEADLINE_EXCEEDED`. */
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
