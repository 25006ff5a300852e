import { type Data, printed, toBinary } from "./bytes.js";
import { ValueTakenError } from "./errors.js";
import type { Keyspace } from "./keyspace.js";
import type { Transaction } from "./transaction.js";

/**
 * Values of type `K` that each have at most one owner of type `V`, such as e-mail addresses and user IDs.
 * Each value is the key of a claim row, which the caller's transaction writes. The Java and Python clients
 * use the same rows. To find an owner, get that row. Every method reads, so await it.
 */
export class Unique<K = string, V = string> {
  readonly #claims: Keyspace<K, V>;

  /** @internal */
  constructor(claims: Keyspace<K, V>) {
    this.#claims = claims;
  }

  /** Gives a value to the owner at the commit, or throws `ValueTakenError` if it has another owner. */
  claim(tx: Transaction, value: K, owner: V): Promise<void> {
    return this.move(tx, value, value, owner);
  }

  /** Claims `to`, and then releases `from` unless they are the same. */
  async move(tx: Transaction, from: K, to: K, owner: V): Promise<void> {
    const { name, rows } = this.#claims;
    return this.#decide(tx, [from, to], owner, ([ofFrom, ofTo], isOwner) => {
      const key = rows.key(to);
      if (ofTo !== undefined && !isOwner(ofTo)) {
        throw new ValueTakenError(
          `the value ${printed(key)} is taken in ${name}`,
          name,
          to,
          rows.decodeValue(key, ofTo),
        );
      }
      if (isOwner(ofFrom) && rows.key(from) !== key) tx.delete(this.#claims, from);
      // Writing the owner's own row again removes the TTL of a reservation.
      tx.put(this.#claims, to, owner);
    });
  }

  /** Frees a value at the commit. Returns false, and writes nothing, if the owner does not have it. */
  async release(tx: Transaction, value: K, owner: V): Promise<boolean> {
    return this.#decide(tx, [value], owner, ([current], isOwner) => {
      if (isOwner(current)) tx.delete(this.#claims, value);
      return isOwner(current);
    });
  }

  /** Passes the current owners of the values to `decide`. Owners are compared by their encodings. */
  #decide<T>(
    tx: Transaction,
    values: K[],
    owner: V,
    decide: (owners: (Data | undefined)[], isOwner: (stored: Data | undefined) => boolean) => T,
  ): Promise<T> {
    if (typeof tx?.decide !== "function") throw new TypeError("the first argument must be the transaction of a body");
    const encoded = toBinary(this.#claims.rows.value(owner));
    const isOwner = (stored: Data | undefined) => stored !== undefined && toBinary(stored) === encoded;
    return tx.decide(this.#claims, values, (owners) => decide(owners, isOwner));
  }
}
