import { base64 } from "./bytes.js";
import type { Caller } from "./caller.js";
import { type Advance, type Body, BookmarkMoved, transact } from "./commit.js";
import { hasCode, ignore, isKeyspaceFull, isOutage, LockLostError, messageOf, OutcomeUnknownError } from "./errors.js";
import type { HttpRequest, Reply } from "./http.js";
import { randomId } from "./ids.js";
import { checkOptions, duration, type Prefix, positive, segment } from "./options.js";
import type { Rows } from "./rows.js";
import { Deadline, jitter, sleep, TIMER_MAX } from "./time.js";
import type { Transaction } from "./transaction.js";
import { type Change, type ChangeJson, decodeChange, type Start } from "./watch.js";

export interface ConsumerOptions<K> {
  /** Where a new consumer starts. The default is `now`. An existing one continues from its bookmark. */
  start?: Start | undefined;
  prefix?: Prefix<K> | undefined;
  /** Gives changes their previous values. The keyspace needs `feedPrevious`. */
  previous?: boolean | undefined;
  /** The keyspace of the bookmarks. The default is `capstan-consumers`. */
  storedIn?: string | undefined;
  /** The silence after which another instance takes over. The default is 10 seconds. */
  instanceTimeoutMs?: number | undefined;
  /** The most changes per transaction. The default is 100. */
  batchSize?: number | undefined;
  /** Receives every failure that the consumer retries. The default is `console.error`. */
  onError?: ((error: unknown) => void) | undefined;
}

export interface RunOptions {
  /** Stops the consumer once the running handler has returned. */
  signal?: AbortSignal | undefined;
}

interface Poll {
  changes?: ChangeJson[];
  position?: string;
}

/**
 * A named reader of a change feed, whose bookmark the cluster stores. Running instances divide the
 * keys. A change whose handler throws is retried until it succeeds or an operator skips it.
 *
 * Both methods run until their signal aborts, and reject only on an error that retrying cannot fix.
 */
export class Consumer<K, V> {
  readonly #create: (atLeastOnce: boolean, signal: AbortSignal | undefined) => Instance<K, V>;

  /** @internal */
  constructor(caller: Caller, name: string, rows: Rows<K, V>, options: ConsumerOptions<K>) {
    checkOptions(options, ["start", "prefix", "previous", "storedIn", "instanceTimeoutMs", "batchSize", "onError"]);
    const path = `${rows.path}/consumers/${segment("consumer", name)}`;
    this.#create = (atLeastOnce, signal) => new Instance(caller, path, rows, options, atLeastOnce, signal);
  }

  /**
   * Commits the handler's writes together with the bookmark, so that they take effect exactly once per
   * change. Like any transaction's body, the handler may run several times.
   */
  async transact(handler: (tx: Transaction, change: Change<K, V>) => unknown, options: RunOptions = {}): Promise<void> {
    checkOptions(options, ["signal"]);
    const instance = this.#create(false, options.signal);
    return instance.run((changes, position) =>
      instance.commit(position, async (tx) => {
        for (const change of changes) await handler(tx, change);
      }),
    );
  }

  /** Calls the handler at least once per change, and then stores the bookmark. */
  async listen(handler: (change: Change<K, V>) => unknown, options: RunOptions = {}): Promise<void> {
    checkOptions(options, ["signal"]);
    const instance = this.#create(true, options.signal);
    return instance.run(async (changes, position) => {
      for (const change of changes) await handler(change);
      await instance.commit(position, ignore);
    });
  }
}

type Delivery<K, V> = (changes: Change<K, V>[], position: string) => Promise<void>;

/** One run of a consumer. */
class Instance<K, V> {
  readonly #identity: object;
  readonly #settings: Record<string, unknown>;
  readonly #timeoutMs: number;
  readonly #batchSize: number;

  constructor(
    readonly caller: Caller,
    readonly path: string,
    readonly rows: Rows<K, V>,
    readonly options: ConsumerOptions<K>,
    atLeastOnce: boolean,
    readonly signal: AbortSignal | undefined,
  ) {
    const { prefix } = rows.bounds({ prefix: options.prefix });
    this.#timeoutMs = positive("instanceTimeoutMs", options.instanceTimeoutMs ?? 10_000, TIMER_MAX);
    this.#batchSize = positive("batchSize", options.batchSize ?? 100);
    this.#identity = { instance: randomId(), stored_in: options.storedIn };
    this.#settings = {
      ...this.#identity,
      previous: options.previous,
      instance_timeout: `${this.#timeoutMs}ms`,
      from: options.start,
      at_least_once: atLeastOnce,
      prefix_base64: prefix ? base64(prefix) : undefined,
    };
  }

  async run(deliver: Delivery<K, V>): Promise<void> {
    try {
      await this.#loop(deliver);
    } catch (error) {
      if (!this.signal?.aborted || error !== this.signal.reason) throw error;
    } finally {
      await this.#post("leave", this.#identity).catch(ignore);
    }
  }

  /** Commits a body with the bookmark. Polling again is safe after any outcome, which the bookmark records. */
  async commit(position: string, body: Body<void>): Promise<void> {
    const advance: Advance = { keyspace: this.options.storedIn ?? "capstan-consumers", position };
    try {
      await transact(this.caller, body, this.caller.cluster.deadline(), advance);
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error;
      await error.settle({ signal: this.signal });
    }
  }

  async #loop(deliver: Delivery<K, V>): Promise<void> {
    let singly = 0; // The changes of a failed batch that are still to be delivered one at a time.
    let failures = 0;
    while (!this.signal?.aborted) {
      const { changes = [], position } = await this.#poll(singly > 0 ? 1 : this.#batchSize);
      if (position === undefined) continue;
      try {
        await this.#deliver(deliver, changes, position);
        singly = Math.max(0, singly - 1);
        failures = 0;
      } catch (error) {
        if (error instanceof BookmarkMoved) continue;
        if (error instanceof LockLostError) throw error;
        singly = Math.max(singly, changes.length);
        if (changes.length > 1 && !isOutage(error)) continue;
        this.#report(error);
        // An operator may skip a change that is recorded as failing, so the cluster's troubles are not.
        const innocent =
          isOutage(error) ||
          isKeyspaceFull(error) ||
          error instanceof OutcomeUnknownError ||
          hasCode(error, "TRANSACTION_CONFLICT");
        if (changes.length === 1 && !innocent) {
          await this.#post("failure", { position, error: messageOf(error).slice(0, 1000).toWellFormed() }).catch(
            ignore,
          );
        }
        await sleep(jitter(100, failures++, Math.min(5000, this.#timeoutMs / 3)), this.signal);
      }
    }
  }

  /** Runs the handler, and meanwhile sends heartbeats. */
  async #deliver(deliver: Delivery<K, V>, changes: ChangeJson[], position: string): Promise<void> {
    let heartbeat: Promise<unknown> | undefined;
    const timer = setInterval(() => {
      heartbeat ??= this.#post("poll", { ...this.#settings, limit: 0 })
        .catch(ignore)
        .finally(() => {
          heartbeat = undefined;
        });
    }, this.#timeoutMs / 3);
    try {
      await deliver(
        changes.flatMap((json) => decodeChange(this.rows, json) ?? []),
        position,
      );
    } finally {
      clearInterval(timer);
      await heartbeat; // A late heartbeat would join again after the instance has left.
    }
  }

  async #poll(limit: number): Promise<Poll> {
    const waitMs = Math.ceil(Math.min(2000, this.#timeoutMs / 3));
    const request = { ...this.#settings, limit, wait: duration("wait", waitMs) };
    for (let failures = 0; ; failures++) {
      try {
        const { body, headers } = await this.#post("poll", request, waitMs, this.signal);
        const poll = body as Poll;
        if (poll.position !== undefined) this.caller.observe(headers?.get("capstan-session"));
        this.#settings.create = false; // Otherwise, the next poll would undo kv consumer delete.
        return poll;
      } catch (error) {
        // A consumer that has fallen behind the feed continues after kv consumer reset.
        if (!isOutage(error) && !hasCode(error, "REVISION_COMPACTED")) throw error;
        this.#report(error);
        await sleep(jitter(100, failures, 2000), this.signal);
      }
    }
  }

  #post(action: string, json: object, waitMs = 0, signal?: AbortSignal): Promise<Reply> {
    const { cluster } = this.caller;
    const request: HttpRequest = { method: "POST", path: `${this.path}/${action}`, body: JSON.stringify(json), waitMs };
    return cluster.call(request, new Deadline(cluster.timeoutMs + waitMs, signal));
  }

  #report(error: unknown): void {
    if (this.options.onError) this.options.onError(error);
    else console.error(`Capstan: ${this.path} failed, and will try again:`, error);
  }
}
