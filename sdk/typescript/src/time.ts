import { RefusedError } from "./errors.js";
import { positive } from "./options.js";

/** The longest delay that `setTimeout` accepts. */
export const TIMER_MAX = 2 ** 31 - 1;

/** The time limit and the abort signal of one call. */
export class Deadline {
  readonly totalMs: number;
  readonly #end: number;

  constructor(
    timeoutMs: number,
    readonly signal?: AbortSignal,
  ) {
    this.totalMs = positive("timeoutMs", timeoutMs, TIMER_MAX);
    this.#end = performance.now() + this.totalMs;
  }

  remaining(): number {
    return this.#end - performance.now();
  }

  /** Waits for work that other calls share, which continues if this call gives up. */
  wait<T>(work: Promise<T>, what: string): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = onTimeoutOrAbort(this.remaining(), this.signal, () => {
        const message = `${this.totalMs} ms passed while waiting for ${what}; the call had no effect`;
        reject(this.signal?.aborted ? this.signal.reason : new RefusedError("UNAVAILABLE", message));
      });
      work.then(resolve, reject).finally(cancel);
    });
  }

  /** Pauses before another round, and returns false if no time is left for one. */
  async backOff(round: number, atLeastMs = 0): Promise<boolean> {
    const pause = Math.max(atLeastMs, jitter(5, round, 500));
    if (atLeastMs >= this.remaining()) return false;
    await sleep(Math.min(pause, Math.max(atLeastMs, this.remaining() / 2)), this.signal);
    return this.remaining() > 10;
  }
}

/** Returns a random pause whose limit doubles with every round. */
export function jitter(firstMs: number, round: number, maxMs: number): number {
  return Math.min(maxMs, firstMs * 2 ** round) * (0.25 + 0.75 * Math.random());
}

/** Resolves after the time, or as soon as the signal aborts. */
export function sleep(millis: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => onTimeoutOrAbort(millis, signal, resolve));
}

// All calls that share a signal share one listener, because Node.js warns about more than ten.
const waiters = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Runs an action once, unless the returned function is called first. `AbortSignal.timeout` and
 * `AbortSignal.any` are slower.
 */
export function onTimeoutOrAbort(millis: number, signal: AbortSignal | undefined, action: () => void) {
  const actions = signal && waitersOf(signal);
  const cancel = () => {
    clearTimeout(timer);
    actions?.delete(run);
  };
  const run = () => {
    cancel();
    action();
  };
  const timer = setTimeout(run, signal?.aborted ? 0 : Math.max(0, Math.ceil(millis)));
  actions?.add(run);
  return cancel;
}

function waitersOf(signal: AbortSignal): Set<() => void> {
  const known = waiters.get(signal);
  if (known) return known;
  const actions = new Set<() => void>();
  signal.addEventListener("abort", () => {
    for (const action of actions) action();
  });
  waiters.set(signal, actions);
  return actions;
}

/** Queues by name, whose tasks run one at a time. */
export class Turns {
  readonly #last = new Map<string, Promise<unknown>>();

  async run<T>(name: string, deadline: Deadline, task: () => Promise<T>): Promise<T> {
    const before = this.#last.get(name);
    const { promise: finished, resolve: finish } = Promise.withResolvers<void>();
    const mine = Promise.all([before, finished]).then(() => {
      if (this.#last.get(name) === mine) this.#last.delete(name);
    });
    this.#last.set(name, mine);
    try {
      if (before) await deadline.wait(before, "earlier calls");
      return await task();
    } finally {
      finish();
    }
  }
}

/** Returns a test of whether the time has passed. A wall clock can go back, and a monotonic one can be suspended. */
export function timeLimit(millis: number): () => boolean {
  const [wall, monotonic] = [Date.now() + millis, performance.now() + millis];
  return () => Date.now() > wall || performance.now() > monotonic;
}
