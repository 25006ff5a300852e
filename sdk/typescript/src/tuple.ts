import { utf8 } from "./bytes.js";
import type { Codec } from "./codec.js";
import { Instant, NANOS, splitSeconds } from "./instant.js";
import { checkOptions, INT64_MIN, int64 } from "./options.js";

/** A floating-point component of a tuple key. A plain number is an integer, like Java's `Long`. */
export class Double {
  constructor(readonly value: number) {
    if (typeof value !== "number") throw new TypeError(`${String(value)} is not a number`);
  }

  toJSON(): number {
    return this.value;
  }
}

/** A UUID component of a tuple key. A plain string is stored as text. */
export class Uuid {
  readonly text: string;

  constructor(text: string) {
    if (!/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(text)) {
      throw new TypeError(`${text} is not a UUID`);
    }
    this.text = text.toLowerCase();
  }

  toString(): string {
    return this.text;
  }

  toJSON(): string {
    return this.text;
  }
}

/** A key of several components. Integers are read as numbers, and from ±2⁵³ on as `bigint`. */
export type Tuple = readonly (string | number | bigint | Double | Instant | Uuid)[];

/**
 * Returns the codec of tuple keys, which stores the same bytes as Java's `Codec.tuple(tag)`.
 *
 * @param options.tag the number of leading components in the hash tag. It is part of the stored key
 */
export function tupleKeys<K extends Tuple = Tuple>(options: { tag?: number } = {}): Codec<K> {
  checkOptions(options, ["tag"]);
  const { tag = 0 } = options;
  if (!Number.isInteger(tag) || tag < 0) throw new RangeError(`tag must be 0 or more, not ${tag}`);
  return {
    encode: (key) => format(key, tag),
    decode(bytes) {
      const stored = utf8(bytes);
      const key: Tuple = stored.replace(/[{}]/g, "").split("#").slice(0, -1).map(parseComponent);
      if (key.length === 0 || format(key, tag) !== stored) {
        throw new TypeError(`it is not a key of tupleKeys({ tag: ${tag} })`);
      }
      return key as K;
    },
  };
}

function format(key: Tuple, tag: number): string {
  if (!Array.isArray(key) || key.length === 0) {
    throw new TypeError('a tuple key or prefix must be an array with components, such as ["acme", 7]');
  }
  const parts = Array.from(key, (each, i) => `${formatComponent(each)}#${i + 1 === tag ? "}" : ""}`);
  return (tag > 0 ? "{" : "") + parts.join("");
}

const SIGN = 1n << 63n;
const YEAR_0 = -62167219200n;
const YEAR_10000 = 253402300800n;

function formatComponent(value: unknown): string {
  if (typeof value === "string") {
    return value.replace(/[^&-z~-\uffff]/g, (c) => (c <= "%" ? "%" : "|") + hex(c.charCodeAt(0), 2));
  }
  if (typeof value === "number" || typeof value === "bigint") {
    return `%n${formatInteger(int64("a number in a key, unless it is a new Double(x),", value))}`;
  }
  if (value instanceof Double) return `%r${formatDouble(value.value)}`;
  if (value instanceof Instant) return `%t${formatInstant(value)}`;
  if (value instanceof Uuid) return `%u${value.text}`;
  throw new TypeError(
    `a key cannot contain ${String(value)}; use a string, an integer, a Double, an Instant or a Uuid`,
  );
}

function parseComponent(part: string): Tuple[number] {
  const rest = part.slice(2);
  switch (part.slice(0, 2)) {
    case "%n": {
      const value = parseInteger(rest);
      return Number.isSafeInteger(Number(value)) ? Number(value) : value;
    }
    case "%r":
      return new Double(parseDouble(rest));
    case "%t":
      return parseInstant(rest);
    case "%u":
      return new Uuid(rest);
    default:
      return part.replace(/[%|]([0-7][0-9a-f])/g, (_, code) => String.fromCharCode(Number(`0x${code}`)));
  }
}

function hex(value: number | bigint, width: number): string {
  return value.toString(16).padStart(width, "0");
}

function formatInteger(value: bigint): string {
  return value < 0n ? `-~${formatInteger(value - INT64_MIN)}` : String(value).padStart(19, "0");
}

function parseInteger(digits: string): bigint {
  return digits.startsWith("-~") ? BigInt(digits.slice(2)) + INT64_MIN : BigInt(digits);
}

function formatDouble(value: number): string {
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, value);
  const bits = Number.isNaN(value) ? 0x7ff8n << 48n : view.getBigUint64(0);
  return hex(BigInt.asUintN(64, bits & SIGN ? ~bits : bits ^ SIGN), 16);
}

function parseDouble(digits: string): number {
  const view = new DataView(new ArrayBuffer(8));
  const bits = BigInt(`0x${digits}`);
  view.setBigUint64(0, bits & SIGN ? bits ^ SIGN : ~bits);
  return view.getFloat64(0);
}

/** ISO 8601 sorts only four-digit years, so other times are stored as seconds. */
function formatInstant(instant: Instant): string {
  const [seconds, nanos] = splitSeconds(instant.epochNanos);
  if (seconds >= YEAR_0 && seconds < YEAR_10000) return instant.toString();
  return `${seconds < 0n ? "" : "~"}${formatInteger(seconds)}.${nanos}`;
}

function parseInstant(stored: string): Instant {
  if (stored.endsWith("Z")) return Instant.from(stored);
  const [seconds = "", nanos = ""] = stored.replace(/^~/, "").split(".");
  return new Instant(parseInteger(seconds) * NANOS + BigInt(nanos));
}
