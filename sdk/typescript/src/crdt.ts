import { type Binary, type Data, field, toBinary, toBytes, utf8 } from "./bytes.js";
import type { Caller } from "./caller.js";
import { encode, text } from "./codec.js";
import { hasCode, ignore, RefusedError } from "./errors.js";
import type { HttpRequest } from "./http.js";
import { idempotencyKey } from "./ids.js";
import {
  checkOptions,
  duration,
  int64,
  parameter,
  READ,
  REQUEST,
  type ReadOptions,
  type RequestOptions,
} from "./options.js";
import { keyQuery, type Rows } from "./rows.js";

/** The requests for one counter, set or map. */
class Route<V> {
  constructor(
    readonly caller: Caller,
    readonly rows: Rows<unknown, V>,
    readonly kind: string,
    readonly key: Binary,
  ) {}

  request(method: HttpRequest["method"], query: string): HttpRequest {
    return { method, path: `${this.rows.path}/${this.kind}/-`, query: keyQuery(this.key) + query };
  }

  read(query: string, options: ReadOptions, deadline = this.caller.cluster.deadline(options)) {
    checkOptions(options, READ);
    const request = this.request("GET", query);
    if (query) request.expect = "bytes";
    return this.caller.read({ keyspace: this.rows.name, request }, options, deadline);
  }

  write(request: HttpRequest, id: string | undefined, options: RequestOptions): Promise<void> {
    const write = { keyspace: this.rows.name, request: { ...request, once: !id }, id, rows: [], done: ignore };
    return this.caller.write(write, options, this.caller.cluster.deadline(options));
  }

  /** Replaces what a read of one element or field saw, so that a retry cannot undo a later write. */
  async update(entry: string, options: ReadOptions, body?: Data, query = ""): Promise<void> {
    const { cluster } = this.caller;
    const deadline = cluster.deadline(options);
    for (let round = 0; ; round++) {
      const { headers, description: bound } = await this.read(entry, options, deadline);
      const request = this.request(body === undefined ? "DELETE" : "PUT", entry + query + levelQuery(options));
      request.headers = { "capstan-context": headers?.get("capstan-context") ?? "" };
      if (body?.length) request.body = body;
      try {
        const write = { keyspace: this.rows.name, request, bound, id: idempotencyKey(), rows: [], done: ignore };
        return await this.caller.write(write, options, deadline);
      } catch (error) {
        const outdated = error instanceof RefusedError && hasCode(error, "STAMP_TOO_OLD", "KEYSPACE_GONE");
        if (!outdated || !(await deadline.backOff(round))) throw error;
      }
    }
  }
}

function levelQuery({ level, maxStalenessMs }: ReadOptions): string {
  return parameter("level", level) + parameter("max_staleness", duration("maxStalenessMs", maxStalenessMs));
}

function percentEncoded(data: Data): string {
  return toBinary(data).replace(/\W/g, (c) => `%${c.charCodeAt(0).toString(16).padStart(2, "0")}`);
}

/** A counter that merges concurrent additions, even across a partition. */
export class Counter {
  readonly #route: Route<unknown>;

  /** @internal */
  constructor(caller: Caller, rows: Rows<unknown, unknown>, key: Binary) {
    this.#route = new Route(caller, rows, "counters", key);
  }

  async get(options: ReadOptions = {}): Promise<bigint> {
    return BigInt(((await this.#route.read("", options)).body as { value_text: string }).value_text);
  }

  /**
   * Adds to the counter. An addition with an `id`, such as an order number, counts once however often it
   * is sent, but the counter stores the id permanently. Without one, an unknown outcome stays unknown.
   */
  async add(by: number | bigint = 1, options: RequestOptions & { id?: string } = {}): Promise<void> {
    checkOptions(options, [...REQUEST, "id"]);
    if ("id" in options && (!options.id || /\p{Cc}/u.test(options.id))) {
      throw new TypeError("id must be nonempty text without control characters");
    }
    // The node removes one pair of quotes, which protects the id's own quotes and outer spaces.
    const id = options.id && `"${toBinary(encode(text, options.id, "id"))}"`;
    return this.#route.write(this.#route.request("POST", `&by=${int64("by", by)}`), id, options);
  }

  /** Removes the additions that a read sees. An unknown outcome stays unknown. */
  async reset(options: ReadOptions = {}): Promise<void> {
    checkOptions(options, READ);
    return this.#route.write(this.#route.request("DELETE", levelQuery(options)), undefined, options);
  }
}

/** A set in which an addition wins over a concurrent removal. Updates begin with a read. */
export class CrdtSet<V> {
  readonly #route: Route<V>;

  /** @internal */
  constructor(caller: Caller, rows: Rows<unknown, V>, key: Binary) {
    this.#route = new Route(caller, rows, "sets", key);
  }

  async add(element: V, options: ReadOptions = {}): Promise<void> {
    return this.#route.update(this.#entry(element), options, "");
  }

  async delete(element: V, options: ReadOptions = {}): Promise<void> {
    return this.#route.update(this.#entry(element), options);
  }

  async has(element: V, options: ReadOptions = {}): Promise<boolean> {
    return !(await this.#route.read(this.#entry(element), options)).failure;
  }

  async values(options: ReadOptions = {}): Promise<V[]> {
    const { rows, key } = this.#route;
    const { elements } = (await this.#route.read("", options)).body as { elements: object[] };
    return elements.map((each) => rows.decodeValue(key, field(each, "element") ?? ""));
  }

  #entry(element: V): string {
    return `&element=${percentEncoded(this.#route.rows.value(element))}`;
  }
}

/** A map whose fields merge independently. Updates begin with a read. */
export class CrdtMap<V> {
  readonly #route: Route<V>;

  /** @internal */
  constructor(caller: Caller, rows: Rows<unknown, V>, key: Binary) {
    this.#route = new Route(caller, rows, "maps", key);
  }

  async get(name: string, options: ReadOptions = {}): Promise<V | undefined> {
    const { body } = await this.#route.read(fieldQuery(name), options);
    return body === undefined ? undefined : this.#route.rows.decodeValue(this.#route.key, body as Data);
  }

  async put(name: string, value: V, options: ReadOptions & { ttlMs?: number } = {}): Promise<void> {
    checkOptions(options, [...READ, "ttlMs"]);
    const { ttlMs, ...rest } = options;
    const ttl = parameter("ttl", duration("ttlMs", ttlMs));
    return this.#route.update(fieldQuery(name), rest, this.#route.rows.value(value), ttl);
  }

  async delete(name: string, options: ReadOptions = {}): Promise<void> {
    return this.#route.update(fieldQuery(name), options);
  }

  async entries(options: ReadOptions = {}): Promise<Map<string, V>> {
    const { rows, key } = this.#route;
    const { fields } = (await this.#route.read("", options)).body as { fields: object[] };
    const name = (json: object) => utf8(toBytes(field(json, "field") ?? ""));
    return new Map(fields.map((each) => [name(each), rows.decodeValue(key, field(each, "value") ?? "")]));
  }
}

function fieldQuery(name: string): string {
  return `&field=${percentEncoded(encode(text, name, "field"))}`;
}
