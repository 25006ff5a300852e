// The overview's charts of requests and of the nodes' resources.

import {Chart} from '../chart.js';
import {Colors} from '../dom.js';
import {bytes, micros, percent, rate} from '../format.js';
import {slowestLink, slowestSync} from './machines.js';
import {STEP_SECONDS, STEPS} from './traffic.js';

/** More lines than this would hide each other. */
const KEYSPACES_MAX = 6;

const RESOURCES = [
  {title: 'CPU of the node\'s process', format: percent, least: 0.25, value: sample => sample.process_cpu},
  {title: 'Heap in use', format: bytes, least: 1e6, wide: true, value: sample => sample.heap_bytes},
  {title: 'Disk sync latency', format: micros, least: 1000, value: slowestSync},
  {title: 'Round trip to the farthest node', format: micros, least: 1000, value: sample => slowestLink(sample)?.[1]},
];

export class LoadCharts {
  #nodeColors;
  #keyspaceColors = new Colors();
  #rates;
  #latencies;
  #resources;

  constructor(parent, nodeColors) {
    this.#nodeColors = nodeColors;
    this.#rates = new Chart(parent, {title: 'Requests per second', format: rate, least: 1});
    this.#latencies = new Chart(parent, {title: 'Latency, 99th percentile', format: micros, least: 1000});
    this.#resources = RESOURCES.map(options => new Chart(parent, options));
  }

  /** Shows all nodes, or in each chart the keyspaces with the highest values. */
  showTraffic(traffic, by) {
    const series = traffic.series(by);
    const lines = field => (by === 'node' ? series : highest(series, field)).map(each => ({
      name: by === 'keyspace' && each.name === 'other' ? 'unlabeled keyspaces' : each.name,
      color: (by === 'node' ? this.#nodeColors : this.#keyspaceColors).of(each.name),
      values: each[field],
    }));
    this.#rates.update(times(), lines('rates'));
    this.#latencies.update(times(), lines('percentiles'));
  }

  showResources(nodes) {
    RESOURCES.forEach(({value}, i) => this.#resources[i].update(times(), nodes
      .map(({id, samples}) => ({name: id, color: this.#nodeColors.of(id), values: inSteps(samples, value)}))
      .filter(line => line.values.some(each => each !== null))));
  }
}

function times() {
  const now = STEP_SECONDS * Math.floor(Date.now() / 1000 / STEP_SECONDS);
  return Array.from({length: STEPS}, (_, i) => now - (STEPS - 1 - i) * STEP_SECONDS);
}

function highest(series, field) {
  const total = each => each[field].reduce((sum, value) => sum + value, 0);
  const chosen = new Set([...series].sort((a, b) => total(b) - total(a)).slice(0, KEYSPACES_MAX));
  return series.filter(each => chosen.has(each));
}

/** Places a node's samples by their distance from its latest one, because the nodes' clocks differ. */
function inSteps(samples, value) {
  const values = Array(STEPS).fill(null);
  for (const sample of samples) {
    const step = STEPS - 1 - Math.round((samples.at(-1).uptime_millis - sample.uptime_millis) / 1000 / STEP_SECONDS);
    if (step >= 0) {
      values[step] = value(sample) ?? null;
    }
  }
  return values;
}
