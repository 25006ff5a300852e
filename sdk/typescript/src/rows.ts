import { type Binary, base64, type Data, field, fromBinary, keyOf, printed, toBinary, toBytes } from "./bytes.js";
import { type Codec, encode } from "./codec.js";
import { CapstanError, messageOf } from "./errors.js";
import { keyspacePath, type Range } from "./options.js";

export interface Row<K, V> {
  key: K;
  value: V;
  /** Identifies this write of the row, for `ifVersion`. */
  version: string;
  expiresAt: Date | undefined;
}

/** @internal A row in a response. */
export interface RowJson {
  found?: boolean;
  version: string;
  expires_at?: string;
}

/** @internal The encoded bounds of a range. An empty bound is absent. */
export type Bounds = Record<"prefix" | "start" | "end", Binary>;

// Locks, elections, queues and rate limiters keep their rows among the application's.
const RESERVED = /^\{[^}]+\}(rate\/buckets|(lock|election)\/capstan\.(holder|alive))$/;
const RECIPE = /^\{[^}]+\}(rate|queue|(lock|election|queue)\/.*)$/s;

/** @internal A keyspace's name and codecs. */
export class Rows<K, V> {
  readonly path: string;

  constructor(
    readonly name: string,
    readonly keys: Codec<K>,
    readonly values: Codec<V>,
  ) {
    this.path = keyspacePath(name);
    if (typeof keys?.encode !== "function" || typeof values?.encode !== "function") {
      throw new TypeError("a codec needs encode and decode; call json() and tupleKeys() to create theirs");
    }
  }

  key(key: K): Binary {
    return toBinary(encode(this.keys, key, "key"));
  }

  value(value: V): Data {
    return encode(this.values, value, "value");
  }

  bounds(range: Range<K>): Bounds {
    const bound = (key: unknown) => (key === undefined ? "" : this.key(key as K));
    const end = bound(range.end);
    // A node takes an empty end for no bound, which is the opposite of a range that ends before every key.
    if (end === "" && range.end !== undefined) throw new RangeError("end is empty; omit it for a range without an end");
    return { prefix: bound(range.prefix), start: bound(range.start), end };
  }

  decodeKey(key: Binary): K {
    return this.#decode(this.keys, fromBinary(key), "key", key);
  }

  decodeValue(key: Binary, value: Data): V {
    return this.#decode(this.values, value, "value of", key);
  }

  #decode<T>(codec: Codec<T>, data: Data, what: string, key: Binary): T {
    try {
      return codec.decode(toBytes(data));
    } catch (cause) {
      const message = `cannot decode the ${what} ${printed(key)} in ${this.name}: ${messageOf(cause)}`;
      throw new CapstanError("CODEC", `${message}; use the codec that wrote it`, { cause });
    }
  }

  row(json: RowJson): Row<K, V> {
    const key = keyOf(json);
    const value = this.decodeValue(key, field(json, "value") ?? "");
    return { key: this.decodeKey(key), value, version: json.version, expiresAt: date(json.expires_at) };
  }

  /**
   * Returns true for a row that scans and watches skip. An application may itself use a key such as
   * `{loan}rate`, so such a row is skipped only if the codecs cannot decode it.
   */
  hides(key: Binary, value: Data | undefined): boolean {
    if (RESERVED.test(key)) return true;
    if (!RECIPE.test(key)) return false;
    try {
      this.decodeKey(key);
      if (value !== undefined) this.decodeValue(key, value);
      return false;
    } catch {
      return true;
    }
  }
}

/** @internal */
export function date(iso: string | null | undefined): Date | undefined {
  return iso ? new Date(iso) : undefined;
}

/** @internal Keys travel in Base64, which no URL parser or proxy rewrites. */
export function keyQuery(key: Binary): string {
  return `&key_base64=${base64(key)}`;
}

/** @internal */
export function boundFields(bounds: Bounds): Record<string, string> {
  const given = Object.entries(bounds).filter(([, bound]) => bound !== "");
  return Object.fromEntries(given.map(([name, bound]) => [`${name}_base64`, base64(bound)]));
}

/** @internal */
export function boundsQuery(bounds: Bounds): string {
  return Object.entries(boundFields(bounds))
    .map(([name, bound]) => `&${name}=${bound}`)
    .join("");
}

/** @internal */
export function contains({ prefix, start, end }: Bounds, key: Binary): boolean {
  return key.startsWith(prefix) && key >= start && (end === "" || key < end);
}
