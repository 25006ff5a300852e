import { type Binary, base64, type Data, field, keyOf, toBinary } from "./bytes.js";
import type { Caller } from "./caller.js";
import type { Description } from "./cluster.js";
import { RefusedError } from "./errors.js";
import { type Bounds, boundFields, contains, type RowJson } from "./rows.js";
import { readSteps, type Step, within } from "./steps.js";
import type { Deadline } from "./time.js";

/** A row as the cluster returned it. An absent row has neither a value nor a version. */
export interface Stored {
  readonly value?: Data | undefined;
  readonly version?: string | undefined;
}

/** What an attempt has read in one keyspace. */
interface Seen {
  readonly rows: Map<Binary, Stored>;
  /** The scanned ranges, in which every key that is not in `rows` is absent. */
  readonly ranges: { bounds: Bounds; check: Step }[];
}

interface Scanned {
  rows: RowJson[];
  check: Step;
}

export function conflict(): RefusedError {
  const message = "rows that the transaction read have changed, and it wrote nothing; run it again";
  return new RefusedError("TRANSACTION_CONFLICT", message);
}

export function conditionOf({ version }: Stored): object {
  return version === undefined ? { if_exists: false } : { if_version: version };
}

/** The read set of one attempt of a transaction. The first response that covers a key fixes its state. */
export class Reads {
  /** The keyspaces that the attempt uses, each in one incarnation. */
  readonly keyspaces = new Map<string, Description>();
  /** The number of responses. The rows of a single one are consistent without validation. */
  responses = 0;
  readonly #seen = new Map<string, Seen>();
  #batch: { wanted: Map<string, [string, Binary]>; done: Promise<void> } | undefined;

  constructor(
    readonly caller: Caller,
    readonly deadline: Deadline,
  ) {}

  async describe(keyspace: string): Promise<Description> {
    const description = this.keyspaces.get(keyspace) ?? (await this.caller.cluster.describe(keyspace, this.deadline));
    if (!this.keyspaces.has(keyspace)) this.keyspaces.set(keyspace, description);
    return this.keyspaces.get(keyspace) as Description;
  }

  /** Returns a row's state, if the attempt has read it. */
  known(keyspace: string, key: Binary): Stored | undefined {
    const { rows, ranges } = this.#in(keyspace);
    return rows.get(key) ?? (ranges.some(({ bounds }) => contains(bounds, key)) ? {} : undefined);
  }

  /** Returns a row's state. Reads that start together share a request. */
  async get(keyspace: string, key: Binary): Promise<Stored> {
    if (!this.known(keyspace, key)) {
      if (!this.#batch) {
        const wanted = new Map<string, [string, Binary]>();
        this.#batch = { wanted, done: Promise.resolve().then(() => this.#fetch(wanted)) };
      }
      this.#batch.wanted.set(`${keyspace}/${key}`, [keyspace, key]);
      await this.#batch.done;
    }
    return this.known(keyspace, key) as Stored;
  }

  async #fetch(wanted: Map<string, [string, Binary]>): Promise<void> {
    this.#batch = undefined;
    const rows = [...wanted.values()];
    const steps: Step[] = [];
    for (const [keyspace, key] of rows) {
      steps.push({ op: "get", ...within(await this.describe(keyspace)), key_base64: base64(key) });
    }
    const results = await this.#send<RowJson>(steps);
    rows.forEach(([keyspace, key], i) => {
      const row = results[i] as RowJson;
      if (!this.known(keyspace, key)) this.#in(keyspace).rows.set(key, row.found ? stored(row) : {});
    });
  }

  /** Reads the first page of a range, and returns its rows, the part that it covers, and the rest. */
  async page(keyspace: string, range: Bounds, reverse: boolean, limit: number) {
    const place = within(await this.describe(keyspace));
    const [page] = (await this.#send<Scanned>([{ op: "scan", ...place, ...boundFields(range), reverse, limit }])) as [
      Scanned,
    ];
    const next = toBinary(field(page, "next") ?? "");
    const bounds = next ? { ...range, [reverse ? "start" : "end"]: next } : range;
    const rows = new Map(page.rows.map((row) => [keyOf(row), stored(row)]));
    const seen = this.#in(keyspace);
    // If the page contradicts an earlier read, the commit is certain to fail.
    for (const key of [...rows.keys(), ...seen.rows.keys()]) {
      const before = contains(bounds, key) ? this.known(keyspace, key) : undefined;
      if (before && before.version !== rows.get(key)?.version) throw conflict();
    }
    for (const [key, row] of rows) seen.rows.set(key, row);
    if (!seen.ranges.some((other) => JSON.stringify(other.bounds) === JSON.stringify(bounds))) {
      seen.ranges.push({ bounds, check: { ...page.check, ...place } });
    }
    return { rows, bounds, rest: next ? { ...range, [reverse ? "end" : "start"]: next } : undefined };
  }

  /** Returns the steps that validate the reads, except for rows whose writes carry the condition. */
  checks(isWritten: (keyspace: string, key: Binary) => boolean = () => false): Step[] {
    return [...this.keyspaces].flatMap(([keyspace, description]) => {
      const { rows, ranges } = this.#in(keyspace);
      const single = [...rows]
        .filter(([key]) => !isWritten(keyspace, key) && !ranges.some(({ bounds }) => contains(bounds, key)))
        .map(([key, row]) => ({ op: "check", ...within(description), key_base64: base64(key), ...conditionOf(row) }));
      return [...single, ...ranges.map(({ check }) => check)];
    });
  }

  async #send<T>(steps: Step[]): Promise<T[]> {
    const bound = await this.describe(steps[0]?.keyspace as string);
    const { body } = await readSteps(this.caller, bound, steps, this.deadline);
    this.responses++;
    return (body as { results: T[] }).results;
  }

  #in(keyspace: string): Seen {
    let seen = this.#seen.get(keyspace);
    if (!seen) {
      seen = { rows: new Map(), ranges: [] };
      this.#seen.set(keyspace, seen);
    }
    return seen;
  }
}

function stored(row: RowJson): Stored {
  return { value: field(row, "value") ?? "", version: row.version };
}
