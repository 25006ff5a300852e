import { type Binary, type Data, printed, toBinary, valueField } from "./bytes.js";
import { RefusedError } from "./errors.js";
import { INT64_MAX, INT64_MIN } from "./options.js";
import type { Step } from "./steps.js";

/** A put, or without a value, a delete. */
export interface Replacement {
  readonly value: Data | undefined;
  readonly ttl?: string | undefined;
  readonly keepExpiry?: boolean | undefined;
}

export interface Increment {
  readonly by: bigint;
  readonly min: bigint;
  readonly max: bigint;
  readonly ttl: string | undefined;
}

/** One of a transaction's writes of a row. A row's writes take effect in the order of the calls. */
export type RowWrite = Replacement | Increment;

/** Returns true if the result of a row's writes depends on its stored value. */
export function readsStored(writes: readonly RowWrite[]): boolean {
  return writes[0] === undefined || "by" in writes[0];
}

/** Returns the one put or delete with the effect of a row's writes, or throws if an increment fails. */
export function evaluate(key: Binary, stored: Data | undefined, writes: readonly RowWrite[]): Replacement {
  let row: Replacement | undefined;
  for (const write of writes) {
    const next: Replacement =
      "by" in write ? { value: add(key, row ? row.value : stored, write), ttl: write.ttl, keepExpiry: true } : write;
    if (!row || !next.keepExpiry) row = next;
    else row = row.value === undefined ? { ...next, keepExpiry: false } : { ...row, value: next.value };
  }
  return row ?? { value: stored };
}

function add(key: Binary, value: Data | undefined, { by, min, max }: Increment): string {
  const digits = value === undefined ? "0" : toBinary(value);
  if (!/^-?\d{1,19}$/.test(digits) || !fits(BigInt(digits))) {
    throw new RefusedError("NOT_A_NUMBER", `${printed(key)} is not a 64-bit integer; nothing was written`);
  }
  const sum = BigInt(digits) + by;
  if (!fits(sum)) {
    throw new RefusedError("NUMBER_OVERFLOW", `${printed(key)} would exceed 64 bits; nothing was written`);
  }
  if (sum < min || sum > max) throw outOfBounds(key);
  return String(sum);
}

function fits(value: bigint): boolean {
  return value >= INT64_MIN && value <= INT64_MAX;
}

export function outOfBounds(key: Binary): RefusedError {
  return new RefusedError("OUT_OF_BOUNDS", `${printed(key)} would leave its bounds; nothing was written`);
}

export function replacementStep({ value, ttl, keepExpiry }: Replacement): Step {
  if (value === undefined) return { op: "delete" };
  return { op: "put", ...valueField(value), ttl, keep_expiry: keepExpiry || undefined };
}

/**
 * Returns one step that succeeds exactly if all of a row's increments do, so that the row need not be
 * read. Returns undefined if there are other writes, or no such step.
 */
export function incrementStep(writes: readonly RowWrite[]): Step | undefined {
  let [by, min, max] = [0n, INT64_MIN, INT64_MAX];
  for (const write of writes) {
    if (!("by" in write)) return undefined;
    by += write.by;
    min += write.by;
    max += write.by;
    if (min < write.min) min = write.min;
    if (max > write.max) max = write.max;
  }
  if (!fits(by) || min > max) return undefined;
  return { op: "increment", by: String(by), min: String(min), max: String(max), ttl: writes[0]?.ttl };
}
