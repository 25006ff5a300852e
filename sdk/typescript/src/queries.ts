import { base64 } from "./bytes.js";
import { bytes, stringify, text } from "./codec.js";
import type { Instant } from "./instant.js";
import { type Prefix, parameter } from "./options.js";
import type { PagingOptions } from "./ranges.js";
import type { Rows } from "./rows.js";
import type { Double, Uuid } from "./tuple.js";

/** A value of an indexed field. It is converted as `json()` stores it. */
export type IndexValue = string | number | bigint | boolean | Date | Instant | Uuid | Double;

export interface QueryOptions<K> extends PagingOptions {
  /** The values of the index's first fields. */
  equal?: readonly IndexValue[] | undefined;
  /** The lowest value of the next field, inclusive. */
  start?: IndexValue | undefined;
  /** The value of the next field before which the rows end. */
  end?: IndexValue | undefined;
  /** The text with which the next field begins, instead of `start` and `end`. */
  startsWith?: string | undefined;
  /** The only hash tag to read, such as `["ann"]` with `tupleKeys({ tag: 1 })`, or the text between a key's braces. */
  tag?: Prefix<K> | undefined;
}

/** @internal */
export const CONDITIONS = ["equal", "start", "end", "startsWith", "tag"];

/** @internal Returns the URL parameters that select the rows. */
export function conditions<K, V>(rows: Rows<K, V>, { equal = [], start, end, startsWith, tag }: QueryOptions<K>) {
  if (!Array.isArray(equal)) throw new TypeError('equal must be an array with one value per field, such as ["open"]');
  if (startsWith !== undefined && (typeof startsWith !== "string" || !startsWith.isWellFormed())) {
    throw new TypeError("startsWith must be a string without lone surrogates");
  }
  if (startsWith !== undefined && (start !== undefined || end !== undefined)) {
    throw new TypeError("a query takes either startsWith, or start and end");
  }
  return (
    parameter("equal", equal.length > 0 && `[${Array.from(equal, literal).join(",")}]`) +
    parameter("start", start !== undefined && literal(start)) +
    parameter("end", end !== undefined && literal(end)) +
    parameter("starts_with", startsWith) +
    parameter("tag_base64", tag !== undefined && base64(hashTag(rows, tag as K)))
  );
}

/** Returns the JSON that the codec stores for a field with this value. */
function literal(value: unknown): string {
  if (value === undefined || value === null) {
    throw new TypeError(`an index cannot find ${value}, because a row whose field is null or absent has no entry`);
  }
  if (typeof value === "number" && !Number.isFinite(value)) {
    throw new TypeError(`an index cannot find ${value}, which JSON cannot store; for an open range, omit the bound`);
  }
  if (typeof value === "string" && !value.isWellFormed()) {
    throw new TypeError("an index cannot find text with a lone surrogate; see toWellFormed()");
  }
  const storable = typeof value === "object" ? "toJSON" in value : !["function", "symbol"].includes(typeof value);
  const json = storable ? stringify(value) : "null";
  if (/^([[{]|null)/.test(json)) {
    const type = Object.prototype.toString.call(value).slice(8, -1);
    throw new TypeError(`an index cannot find this ${type}; pass one string, number, boolean or valid time per field`);
  }
  return json;
}

/** Returns a hash tag without its braces. A partial or longer key would silently select other rows. */
function hashTag<K, V>(rows: Rows<K, V>, tag: K): string {
  const key = rows.key(tag);
  const isPlain = [text, bytes].includes(rows.keys as never);
  const found = /^\{([^}]+)\}$/.exec(key)?.[1] ?? (isPlain && /^[^{}]+$/.test(key) ? key : undefined);
  if (found === undefined) {
    throw new TypeError(
      "tag must be exactly the first N components of tupleKeys({ tag: N }), or the text between a key's braces",
    );
  }
  return found;
}
