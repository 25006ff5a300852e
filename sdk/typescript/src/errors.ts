import type { CallOptions } from "./options.js";

/** A failed call. Invalid arguments throw `TypeError` or `RangeError` instead. */
export class CapstanError extends Error {
  override name = "CapstanError";
  /** A code of the error reference, or `CONDITION_FAILED`, `LOCK_HELD`, `LOCK_LOST`, `VALUE_TAKEN` or `CODEC`. */
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** A call that had no effect, and never will. */
export class RefusedError extends CapstanError {
  override name = "RefusedError";
  /** The position of the batch's write whose condition failed. */
  index: number | undefined;
}

/** A transaction that wrote nothing, because a lock that it requires was released or taken over. */
export class LockLostError extends CapstanError {
  override name = "LockLostError";

  constructor(message: string) {
    super("LOCK_LOST", message);
  }
}

/** A claim of a unique value that has another owner. The claim wrote nothing. */
export class ValueTakenError extends CapstanError {
  override name = "ValueTakenError";
  readonly keyspace: string;
  readonly value: unknown;
  readonly owner: unknown;

  /** @internal */
  constructor(message: string, keyspace: string, value: unknown, owner: unknown) {
    super("VALUE_TAKEN", message);
    this.keyspace = keyspace;
    this.value = value;
    this.owner = owner;
  }
}

/**
 * A write that may have been applied, or may still be. Settle it instead of calling again.
 * Its `cause` is the last attempt's error, or the reason of the abort.
 */
export class OutcomeUnknownError<T = unknown> extends CapstanError {
  override name = "OutcomeUnknownError";
  readonly #settle: (options?: CallOptions) => Promise<T>;

  /** @internal */
  constructor(message: string, cause: unknown, settle: (options?: CallOptions) => Promise<T>) {
    super("OUTCOME_UNKNOWN", message, { cause });
    this.#settle = settle;
  }

  /**
   * Resends the write under its original identity, so that it is applied at most once, and returns
   * what the call would have returned. A final result is remembered. Settle within 55 minutes in a
   * STRONG keyspace, and within 35 seconds in an EVENTUAL one.
   *
   * @throws OutcomeUnknownError if the outcome is still unknown
   * @throws RefusedError or LockLostError if the write was not applied and never will be
   */
  settle(options?: CallOptions): Promise<T> {
    return this.#settle(options);
  }
}

/** @internal */
export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof CapstanError && codes.includes(error.code);
}

/** @internal Returns true if the cluster could not serve a call, but may do so later. */
export function isOutage(error: unknown): boolean {
  return hasCode(error, "UNAVAILABLE", "OVERLOADED");
}

/** @internal Returns true if a write was refused because its keyspace is over its size limit. */
export function isKeyspaceFull(error: unknown): boolean {
  return hasCode(error, "LIMIT_EXCEEDED") && messageOf(error).includes("is over its size limit");
}

/** @internal */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** @internal */
export function ignore(): void {}
