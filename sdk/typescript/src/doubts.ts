import type { Binary } from "./bytes.js";

/** A row, or without a key, all rows of a keyspace. */
export type RowName = readonly [keyspace: string, key?: Binary];

/**
 * The rows of a session's unsettled writes. The session has no token for such a write, so only STRONG
 * reads are certain to see all of it or none. Rows are counted by hash bucket, which bounds the memory.
 */
export class Doubts {
  /** The number of unsettled writes of several rows, which a read below STRONG could see in part. */
  transactions = 0;
  readonly #writes = new Map<string, number>();

  /** Adds a write's rows, and returns the action that removes them, which may run once. */
  add(rows: readonly RowName[]): () => void {
    const buckets = rows.flatMap(([keyspace, key]) => [`any/${keyspace}`, bucket(keyspace, key)]);
    const count = (change: number) => {
      if (rows.length > 1) this.transactions += change;
      for (const name of buckets) {
        const writes = (this.#writes.get(name) ?? 0) + change;
        if (writes === 0) this.#writes.delete(name);
        else this.#writes.set(name, writes);
      }
    };
    count(1);
    return () => count(-1);
  }

  /** Returns true if the row may be in doubt, or without a key, any row of the keyspace. */
  has(keyspace: string, key: Binary | undefined): boolean {
    if (this.#writes.size === 0 || !this.#writes.has(`any/${keyspace}`)) return false;
    return key === undefined || this.#writes.has(bucket(keyspace)) || this.#writes.has(bucket(keyspace, key));
  }
}

function bucket(keyspace: string, key?: Binary): string {
  if (key === undefined) return `all/${keyspace}`;
  let hash = 0;
  for (let i = 0; i < key.length; i++) hash = (hash * 31 + key.charCodeAt(i)) & 4095;
  return `${hash}/${keyspace}`;
}
