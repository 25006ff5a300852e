/** The limits of one call. */
export interface CallOptions {
  /** The deadline for all attempts together. The default is the client's. */
  timeoutMs?: number | undefined;
  /** Ends the call with the signal's reason, or with `OutcomeUnknownError` if a write was sent. */
  signal?: AbortSignal | undefined;
}

export type Level = "strong" | "session" | "bounded" | "eventual";
export type Quorum = "one" | "majority" | "all" | "local-majority" | "each-majority";

/** How a request was served. The fields have the names that the HTTP reference explains. */
export interface Receipt {
  served_by: string;
  served_in?: string;
  level_asked?: Level | "";
  level_given?: Level | "";
  by_leader?: boolean;
  path?: string;
  regions?: string[];
  replicas?: string[];
  replicas_needed?: number;
  hinted?: string[];
  staleness_bound_millis?: number;
  waited_micros?: number;
  shard?: number;
  log_index?: number;
  term?: number;
}

export interface RequestOptions extends CallOptions {
  /** The replicas to wait for in an EVENTUAL keyspace. */
  quorum?: Quorum | undefined;
  /** Receives the receipt of each response. Its exceptions are logged, and do not fail the call. */
  onReceipt?: ((receipt: Receipt) => void) | undefined;
}

export interface ReadOptions extends RequestOptions {
  /** The default is the keyspace's level. */
  level?: Level | undefined;
  /** The bound of the level `bounded`. */
  maxStalenessMs?: number | undefined;
}

/** At most one condition. If it fails, the call throws `RefusedError` with `CONDITION_FAILED`. */
export interface Condition {
  ifVersion?: string;
  ifExists?: boolean;
}

export interface Expiry {
  /** The row's time to live. The default is no expiry. */
  ttlMs?: number | undefined;
  /** An existing row keeps its expiry, and `ttlMs` applies only to a new row. */
  keepExpiry?: boolean | undefined;
}

/** A key, or the leading components of a tuple key. */
export type Prefix<K> = K extends readonly unknown[] ? Readonly<Partial<K>> : K;

export interface Range<K> {
  prefix?: Prefix<K> | undefined;
  /** The lowest key, inclusive. */
  start?: Prefix<K> | undefined;
  /** The key before which the range ends. */
  end?: Prefix<K> | undefined;
}

export const CALL = ["timeoutMs", "signal"];
export const REQUEST = [...CALL, "quorum", "onReceipt"];
export const READ = [...REQUEST, "level", "maxStalenessMs"];
export const CONDITION = ["ifVersion", "ifExists"];
export const EXPIRY = ["ttlMs", "keepExpiry"];
export const RANGE = ["prefix", "start", "end"];

/** Refuses unknown options, because a misspelled TTL or condition would go unnoticed. */
export function checkOptions(options: object, allowed: readonly string[]): void {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(`the options must be an object with any of ${allowed.join(", ")}`);
  }
  for (const name in options) {
    if (!allowed.includes(name)) {
      throw new TypeError(`unknown option ${name}; expected one of ${allowed.join(", ")}`);
    }
  }
}

export function checkCondition(condition: Condition): void {
  if ("ifVersion" in condition && !/^[0-9a-f]+$/.test(condition.ifVersion ?? "")) {
    throw new TypeError("ifVersion must be a row's version; for an absent row, use ifExists: false");
  }
  if ("ifExists" in condition && (typeof condition.ifExists !== "boolean" || "ifVersion" in condition)) {
    throw new TypeError("ifExists must be true or false, and cannot be combined with ifVersion");
  }
}

export function positive(name: string, value: number, max = Number.MAX_SAFE_INTEGER): number {
  if (typeof value !== "number" || !(value > 0 && value <= max)) {
    throw new RangeError(`${name} must be a number above 0 and at most ${max}, not ${String(value)}`);
  }
  return Math.ceil(value);
}

export function duration(name: string, millis: number | undefined): string | undefined {
  return millis === undefined ? undefined : `${positive(name, millis)}ms`;
}

export const INT64_MIN = -(2n ** 63n);
export const INT64_MAX = 2n ** 63n - 1n;

export function int64(name: string, value: number | bigint): bigint {
  if (typeof value === "bigint" ? value < INT64_MIN || value > INT64_MAX : !Number.isSafeInteger(value)) {
    throw new RangeError(`${name} must be a safe integer or a bigint of 64 bits, not ${String(value)}`);
  }
  return BigInt(value);
}

/** Returns `&name=value`, or nothing for an absent or false value. */
export function parameter(name: string, value: string | number | boolean | undefined): string {
  return value === undefined || value === false ? "" : `&${name}=${encodeURIComponent(value)}`;
}

/** Escapes a name for a path. URL parsers would resolve the names `.` and `..`. */
export function segment(what: string, name: string): string {
  if (typeof name !== "string" || /^\.{0,2}$/.test(name) || !name.isWellFormed()) {
    throw new TypeError(`${JSON.stringify(name)} is not the name of a ${what}`);
  }
  return encodeURIComponent(name);
}

export function keyspacePath(name: string): string {
  return `keyspaces/${segment("keyspace", name)}`;
}
