import { type Data, utf8 } from "./bytes.js";
import { int64 } from "./options.js";

/** A conversion between keys or values and their stored bytes. */
export interface Codec<T> {
  /** Returns the bytes, or text to be stored as UTF-8. */
  encode(value: T): Uint8Array | string;
  decode(bytes: Uint8Array): T;
}

/** UTF-8 text, the default for keys and values. */
export const text: Codec<string> = {
  encode(value) {
    if (typeof value !== "string") throw wrongType("a string", value);
    return value;
  },
  decode: utf8,
};

export const bytes: Codec<Uint8Array> = {
  encode(value) {
    if (!(value instanceof Uint8Array)) throw wrongType("a Uint8Array", value);
    return value;
  },
  decode: (value) => value,
};

/** Decimal integers of 64 bits, as increments store them. */
export const integer: Codec<bigint> = {
  encode: (value) => String(int64("the value", value)),
  decode(value) {
    const digits = utf8(value);
    if (!/^-?\d+$/.test(digits)) throw new TypeError("it is not a decimal integer");
    return int64("the value", BigInt(digits));
  },
};

/**
 * Returns a JSON codec. Integers from ±2⁵³ on are read as `bigint`, so that rewriting a row never
 * rounds them.
 *
 * @param parse validates or converts what was read, such as a Zod schema's `parse`
 */
export function json<T = unknown>(parse?: (value: unknown) => T): Codec<T> {
  return {
    encode: stringify,
    decode(stored) {
      const value = parseExactly(utf8(stored));
      return parse ? parse(value) : (value as T);
    },
  };
}

/** @internal Like JSON.stringify, but writes a bigint as a number, and rejects what JSON would lose. */
export function stringify(root: unknown): string {
  const result = JSON.stringify(root, (_, value: unknown) => {
    if (typeof value === "bigint") return JSON.rawJSON(String(value));
    if (typeof value === "number" && !Number.isFinite(value)) {
      throw new TypeError(`JSON cannot store ${value}`);
    }
    if (value instanceof Promise || value instanceof Map || value instanceof Set) {
      throw wrongType("a JSON value", value);
    }
    return value;
  });
  if (result === undefined) throw wrongType("a JSON value", root);
  return result;
}

function parseExactly(json: string): unknown {
  // A reviver is slow, and a shorter integer is always exact.
  if (!/\d{16}/.test(json)) return JSON.parse(json);
  return JSON.parse(json, (_, value: unknown, { source = "" }) =>
    !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value,
  );
}

function wrongType(expected: string, value: unknown): TypeError {
  const type = Object.prototype.toString.call(value).slice(8, -1);
  const advice = value instanceof Promise ? "await it first" : "convert it, or choose another codec";
  return new TypeError(`expected ${expected}, but got ${type}; ${advice}`);
}

/** @internal Encodes a key or value. Bytes are copied, because every retry must send the same ones. */
export function encode<T>(codec: Codec<T>, value: T, what: string): Data {
  if (value === undefined) throw new TypeError(`the ${what} is undefined, which cannot be stored`);
  const data = codec.encode(value);
  if (data instanceof Uint8Array) return new Uint8Array(data);
  if (typeof data !== "string") throw wrongType("a string or Uint8Array from the codec", data);
  if (!data.isWellFormed()) {
    throw new TypeError(`the ${what} has a lone surrogate, which UTF-8 cannot store; see toWellFormed()`);
  }
  return data;
}
