import type { Binary } from "./bytes.js";
import type { Cluster, Description } from "./cluster.js";
import { Doubts, type RowName } from "./doubts.js";
import { CapstanError, messageOf, OutcomeUnknownError } from "./errors.js";
import type { Failure, HttpRequest, Reply } from "./http.js";
import { idempotencyKey } from "./ids.js";
import { causeOf, type Result, refusal } from "./nodes.js";
import {
  CALL,
  type CallOptions,
  checkOptions,
  duration,
  parameter,
  type ReadOptions,
  type RequestOptions,
} from "./options.js";
import { type Deadline, Turns, timeLimit } from "./time.js";
import { Tokens } from "./tokens.js";

export interface Operation {
  keyspace: string;
  request: HttpRequest;
  /** The keyspace that earlier requests of the same call used. Its replacement then fails this one. */
  bound?: Description | undefined;
}

export interface Read extends Operation {
  /** The only row that is read. */
  key?: Binary;
  /** The route is always STRONG, and takes no level. */
  transaction?: boolean;
}

export interface Write<T> extends Operation {
  rows: readonly RowName[];
  /** The idempotency key, instead of a generated one. */
  id?: string | undefined;
  /** Converts the response's JSON to the call's result. */
  done(body: never, description: Description): T;
  /** Returns the call's result, or throws its error, if the write was definitely not applied. */
  refused?(failure: Failure): T;
}

/** A request as it was first sent. Its retries must have the same key, incarnation and tokens. */
interface Sent {
  readonly request: HttpRequest & { headers: Record<string, string> };
  readonly description: Description;
  readonly dependsOnSession: boolean;
  /** The generated idempotency key is created last, so that it is newer than all that the tokens cover. */
  readonly keyed: boolean;
  tokens?: string[];
}

/** A shard stores these results under the idempotency key, so they also hold for earlier attempts. */
const STORED_REFUSALS = ["CONDITION_FAILED", "NOT_A_NUMBER", "NUMBER_OVERFLOW", "ROW_ABSENT"];
/** A shard forgets a key after an hour, and would then apply the write again. */
const SETTLE_WITHIN_MS = 55 * 60_000;
const FORGOTTEN = "the cluster may have forgotten the write, so read its rows at level STRONG";

/** The reads and writes of one session. */
export class Caller {
  readonly #tokens: Tokens;
  readonly #doubts = new Doubts();
  readonly #turns = new Turns();

  constructor(
    readonly cluster: Cluster,
    readonly isDefault = false,
    text?: string,
  ) {
    this.#tokens = new Tokens(cluster, text);
  }

  text(maxLength: number | undefined, deadline: Deadline): Promise<string> {
    return this.#tokens.export(maxLength, this.#doubts.transactions > 0, deadline);
  }

  /** Adds the token of delivered changes to the session. It replaces `covered`, an earlier one of the same stream. */
  observe(token: string | null | undefined, covered?: string): void {
    if (token) this.#tokens.add(token, covered);
  }

  /** Returns the reply to a read, whose only possible failures are `ROW_ABSENT` and `CONDITION_FAILED`. */
  async read(read: Read, options: ReadOptions, deadline: Deadline): Promise<Reply & { description: Description }> {
    const { cluster } = this;
    for (let round = 0; ; round++) {
      const description =
        read.bound ?? cluster.known(read.keyspace) ?? (await cluster.describe(read.keyspace, deadline));
      let level = options.level;
      if ((level ?? description.defaultLevel) === "session" && this.#doubts.has(read.keyspace, read.key)) {
        level = "strong";
      }
      const query = read.transaction
        ? ""
        : parameter("level", level) +
          parameter("max_staleness", duration("maxStalenessMs", options.maxStalenessMs)) +
          parameter("quorum", options.quorum);
      const independent = read.transaction || (description.strong && level === "strong");
      const reply = await this.#send(prepare(read, query, description, !independent, false), options, deadline);
      const { failure } = reply;
      if (!failure || failure.code === "ROW_ABSENT" || failure.code === "CONDITION_FAILED") {
        return { headers: reply.headers, body: reply.body, failure, description };
      }
      if (!this.#recovers(failure, read, description, round)) throw refusal(failure, deadline);
    }
  }

  /** Applies a write at most once. */
  async write<T>(write: Write<T>, options: RequestOptions, deadline: Deadline): Promise<T> {
    const { cluster } = this;
    const keyed = write.id === undefined && !write.request.once;
    for (let round = 0; ; round++) {
      const description =
        write.bound ?? cluster.known(write.keyspace) ?? (await cluster.describe(write.keyspace, deadline));
      const sent = prepare(write, parameter("quorum", options.quorum), description, !description.strong, keyed);
      if (write.id !== undefined) sent.request.headers["idempotency-key"] = write.id;
      if (description.strong) sent.request.forgotten = timeLimit(SETTLE_WITHIN_MS);
      const result = await this.#send(sent, options, deadline);
      const { failure } = result;
      if (!failure) return write.done(result.body as never, description);
      if (result.unknown && !isStored(failure, description)) {
        throw this.#unknown(write, sent, causeOf(failure, deadline));
      }
      if (this.#recovers(failure, write, description, round)) continue;
      // The session has seen a later stamp than the key's time, and the clock will catch up with it.
      if (failure.code === "STAMP_TOO_OLD" && keyed && (await deadline.backOff(round - 1))) continue;
      if (deadline.signal?.aborted && !isStored(failure, description)) throw deadline.signal.reason;
      return conclude(write, sent, result);
    }
  }

  /** Handles the replacement of a keyspace, and returns true if the call may start again. */
  #recovers(failure: Failure, operation: Operation, description: Description, round: number): boolean {
    if (failure.code !== "KEYSPACE_GONE") return false;
    this.cluster.forget(description);
    return round < 3 && !operation.bound;
  }

  /** Returns the error that can settle a write. Until then, the write's rows are in doubt. */
  #unknown<T>(write: Write<T>, sent: Sent, cause: unknown) {
    const removeDoubts = this.#doubts.add(sent.description.strong ? write.rows : []);
    const turns = new Turns();
    let final: Promise<T> | undefined;
    const resend = async (limit: Deadline): Promise<void> => {
      if (final) return;
      if (sent.request.once) throw cause;
      if (sent.request.forgotten?.()) throw new CapstanError("DUPLICATE_EXPIRED", FORGOTTEN);
      const result = await this.#send(sent, {}, limit);
      if (result.failure && !isStored(result.failure, sent.description)) throw causeOf(result.failure, limit);
      removeDoubts();
      final = (async () => conclude(write, sent, result))();
      await Promise.allSettled([final]);
    };
    const settle = async (options: CallOptions = {}): Promise<T> => {
      checkOptions(options, CALL);
      const limit = this.cluster.deadline(options);
      await turns.run("", limit, () => resend(limit)).catch((error: unknown) => Promise.reject(unknown(error)));
      return final as Promise<T>;
    };
    const unknown = (reason: unknown): OutcomeUnknownError<T> => {
      const hopeless = sent.request.once || sent.request.forgotten?.();
      const advice = hopeless ? "it cannot be settled" : "call settle() instead of writing again";
      return new OutcomeUnknownError(
        `${messageOf(reason)}; the write may have been applied, and ${advice}`,
        reason,
        settle,
      );
    };
    return unknown(cause);
  }

  #send(sent: Sent, options: RequestOptions, deadline: Deadline): Promise<Result> {
    if (this.cluster.merges) return this.#exchange(sent, options, deadline);
    // Release 4 takes only one token, so calls must not overlap, and each continues from the last.
    return this.#turns.run("", deadline, async () => {
      sent.tokens = await this.#tokens.merged(deadline);
      return this.#exchange(sent, options, deadline);
    });
  }

  async #exchange(sent: Sent, options: RequestOptions, deadline: Deadline): Promise<Result> {
    const { request, description } = sent;
    sent.tokens ??= sent.dependsOnSession
      ? (this.#tokens.all() ?? (await this.#tokens.merged(deadline)))
      : this.#tokens.some();
    if (sent.tokens.length > 0) request.headers["capstan-session"] = sent.tokens.join(",");
    if (sent.keyed) request.headers["idempotency-key"] ??= idempotencyKey();
    const result = await this.cluster.nodes.send(request, deadline);
    const { headers } = result;
    this.#tokens.replace(sent.tokens, headers?.get("capstan-session"));
    if (!description.incarnation && headers?.has("capstan-incarnation")) this.cluster.forget(description);
    if (options.onReceipt) report(headers?.get("capstan-receipt"), options.onReceipt);
    return result;
  }
}

function prepare(
  { request }: Operation,
  query: string,
  description: Description,
  dependsOnSession: boolean,
  keyed: boolean,
): Sent {
  const headers = { ...request.headers };
  if (description.incarnation) headers["capstan-incarnation"] = description.incarnation;
  const prepared = { ...request, query: (request.query ?? "") + query, headers };
  return { request: prepared, description, dependsOnSession, keyed };
}

function isStored(failure: Failure, description: Description): boolean {
  return description.strong && STORED_REFUSALS.includes(failure.code);
}

function conclude<T>(write: Write<T>, sent: Sent, { body, failure }: Reply): T {
  if (!failure) return write.done(body as never, sent.description);
  if (write.refused) return write.refused(failure);
  throw refusal(failure);
}

function report(receipt: string | null | undefined, listener: NonNullable<RequestOptions["onReceipt"]>) {
  try {
    if (receipt) listener(JSON.parse(receipt));
  } catch (error) {
    console.error("Capstan: onReceipt failed", error);
  }
}
