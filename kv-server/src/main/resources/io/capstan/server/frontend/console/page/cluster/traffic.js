// Requests over time. Nodes report cumulative counts, as /metrics does. This module converts the
// increase between two samples into rates and percentiles, in steps of a few seconds.

export const STEP_SECONDS = 5;
export const STEPS = 60;
const PERCENTILE = 0.99;

/** The label of requests without a keyspace, such as those that open a session. Only their errors count. */
const NO_KEYSPACE = 'none';

/** The charts stop waiting for a node that has been silent for this long. */
const SILENCE_SECONDS = 10;

/** A sample can be this much older than its reported age. */
const DELAY_SECONDS = 3;

export class Traffic {
  #nodes = new Map();
  #steps = new Map();

  /**
   * Adds a node's samples, oldest first. Samples that were already added are ignored. Returns false if
   * the earlier ones turn out to be misplaced, because they were delayed or the computer was asleep.
   */
  add(id, samples, nowSeconds = performance.now() / 1000) {
    if (samples.length === 0) {
      return true;
    }
    const latest = samples.at(-1).uptime_millis;
    const started = nowSeconds - latest / 1000;
    let node = this.#nodes.get(id);
    if (!node || latest < node.last.uptime_millis - 1000 * SILENCE_SECONDS) {
      // A known node has restarted, so its counters began again at zero. A slightly older sample is from a cache.
      node = {id, started, last: node ? {uptime_millis: 0, keyspaces: []} : samples[0]};
      this.#nodes.set(id, node);
    } else if (started < node.started) {
      if (node.started - started > DELAY_SECONDS) {
        return false;
      }
      node.started = started;
    }
    for (const sample of samples) {
      if (sample.uptime_millis > node.last.uptime_millis) {
        this.#grow(node, sample);
        node.last = sample;
      }
    }
    return true;
  }

  /**
   * Returns the requests and errors per second, and the 99th percentile latency in microseconds, oldest
   * first. The latency is null for steps without requests. `by` is "keyspace", "node" or "cluster".
   */
  series(by, nowSeconds = performance.now() / 1000) {
    const heard = [...this.#nodes.values()]
      .map(node => node.started + node.last.uptime_millis / 1000)
      .filter(time => time > nowSeconds - SILENCE_SECONDS);
    const last = Math.floor(Math.min(nowSeconds, ...heard) / STEP_SECONDS) - 1; // the last complete step
    const first = last - STEPS + 1;
    const names = new Set();
    for (const [step, groups] of this.#steps) {
      if (step < first) {
        this.#steps.delete(step);
      } else {
        groups[by].forEach((_, name) => names.add(name));
      }
    }
    return [...names].sort((a, b) => a.localeCompare(b, 'en', {numeric: true})).map(name => {
      const counted = Array.from(
        {length: STEPS}, (_, i) => this.#steps.get(first + i)?.[by].get(name));
      return {
        name,
        rates: counted.map(each => (each ? each.requests / STEP_SECONDS : 0)),
        errors: counted.map(each => (each ? each.errors / STEP_SECONDS : 0)),
        percentiles: counted.map(each => (each?.requests > 0 ? percentile(each) : null)),
      };
    });
  }

  /** Spreads the increase since the last sample evenly over the elapsed time. */
  #grow(node, sample) {
    const from = node.started + node.last.uptime_millis / 1000;
    const to = node.started + sample.uptime_millis / 1000;
    const before = new Map(node.last.keyspaces.map(each => [each.keyspace, each]));
    for (const keyspace of sample.keyspaces) {
      const known = before.get(keyspace.keyspace);
      const requests = keyspace.requests - (known?.requests ?? 0);
      const errors = (keyspace.errors ?? 0) - (known?.errors ?? 0);
      if (requests <= 0 && errors <= 0) {
        continue;
      }
      const within = keyspace.within_micros.map(
        ([micros, count], i) => [micros, count - (known?.within_micros[i]?.[1] ?? 0)]);
      for (let step = Math.floor(from / STEP_SECONDS); step * STEP_SECONDS < to; step++) {
        const overlap =
          Math.min(to, (step + 1) * STEP_SECONDS) - Math.max(from, step * STEP_SECONDS);
        const part = overlap / (to - from);
        if (keyspace.keyspace === NO_KEYSPACE) {
          this.#addTo(step, 'cluster', '', {requests: 0, errors, within: []}, part);
        } else {
          Object.entries({keyspace: keyspace.keyspace, node: node.id, cluster: ''})
            .forEach(([by, name]) => this.#addTo(step, by, name, {requests, errors, within}, part));
        }
      }
    }
  }

  #addTo(step, by, name, {requests, errors, within}, part) {
    if (!this.#steps.has(step)) {
      this.#steps.set(step, {keyspace: new Map(), node: new Map(), cluster: new Map()});
    }
    const sums = this.#steps.get(step)[by];
    const sum = sums.get(name) ?? {requests: 0, errors: 0, within: []};
    sum.errors += errors * part;
    sum.requests += requests * part;
    within.forEach(([micros, count], i) => {
      sum.within[i] = [micros, (sum.within[i]?.[1] ?? 0) + count * part];
    });
    sums.set(name, sum);
  }
}

/** Interpolates linearly within a bucket, like Prometheus's histogram_quantile. */
function percentile({requests, within}) {
  const rank = requests * PERCENTILE;
  let lower = 0;
  let below = 0;
  for (const [micros, count] of within) {
    if (count >= rank) {
      const part = count > below ? (rank - below) / (count - below) : 1;
      return lower + (micros - lower) * part;
    }
    lower = micros;
    below = count;
  }
  return lower;
}
