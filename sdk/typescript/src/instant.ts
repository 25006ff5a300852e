/** @internal */
export const NANOS = 1_000_000_000n;

// The calendar repeats every 400 years, which extends Date to all years of Java's Instant.
const CYCLE_SECONDS = 146_097n * 86_400n;
const MIN = -31557014167219200n * NANOS;
const MAX = 31556889864403200n * NANOS - 1n;

/** A time with nanoseconds, for tuple keys. A `Date` would round the keys that Java writes. */
export class Instant {
  constructor(readonly epochNanos: bigint) {
    if (typeof epochNanos !== "bigint" || epochNanos < MIN || epochNanos > MAX) {
      throw new RangeError(`${epochNanos} is not a bigint of nanoseconds in range; see Instant.from`);
    }
  }

  /** Converts a date, or UTC text such as `2026-12-31T09:30:00.123456789Z`. */
  static from(time: Date | string): Instant {
    const iso = time instanceof Date ? time.toISOString() : time;
    const [, year, rest, fraction = ""] =
      /^(\d{4}|[+-]\d{4,10})(-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z$/.exec(iso) ?? [];
    const cycles = Math.floor(Number(year) / 400) - 5;
    const shifted = `${Number(year) - cycles * 400}${rest}.000Z`;
    const date = new Date(shifted);
    if (date.toJSON() !== shifted) {
      throw new RangeError(`${iso} is not a UTC time such as 2026-12-31T09:30:00.123456789Z`);
    }
    const seconds = BigInt(date.getTime() / 1000) + BigInt(cycles) * CYCLE_SECONDS;
    return new Instant(seconds * NANOS + BigInt(fraction.padEnd(9, "0")));
  }

  /** Returns this time rounded down to milliseconds. */
  toDate(): Date {
    const [seconds, nanos] = splitSeconds(this.epochNanos);
    return new Date(Number(seconds) * 1000 + Number(nanos.slice(0, 3)));
  }

  /** Returns ISO 8601 text with nine decimals. */
  toString(): string {
    const [seconds, nanos] = splitSeconds(this.epochNanos);
    const date = new Date(Number(seconds % CYCLE_SECONDS) * 1000);
    const year = date.getUTCFullYear() + Number(seconds / CYCLE_SECONDS) * 400;
    const sign = year < 0 ? "-" : year > 9999 ? "+" : "";
    return `${sign}${String(Math.abs(year)).padStart(4, "0")}${date.toISOString().slice(4, 20)}${nanos}Z`;
  }

  toJSON(): string {
    return this.toString();
  }
}

/** @internal Returns the seconds, rounded down, and the nine digits of the remainder. */
export function splitSeconds(epochNanos: bigint): [bigint, string] {
  const nanos = ((epochNanos % NANOS) + NANOS) % NANOS;
  return [(epochNanos - nanos) / NANOS, String(nanos).padStart(9, "0")];
}
