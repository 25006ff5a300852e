// The table of keyspaces, with their modes, options and sizes.

import {getJson} from './api.js';
import {each, show, showName} from './dom.js';
import {bytes, count, period} from './format.js';
import {row, titlesOf} from './tables.js';

const REFRESH_MILLIS = 10_000;
const TIME_UNITS = [['d', 86_400_000], ['h', 3_600_000], ['min', 60_000], ['s', 1000], ['ms', 1]];

// The formats of the types of options. Other types are shown as they are.
const FORMATS = {count, bytes, size: bytes, millis: period, period};

export class KeyspaceTable {
  #section;
  #colors;
  #names = new Set();
  #epoch = null;
  #fetched = 0;

  constructor(section, {colors}) {
    this.#section = section;
    this.#colors = colors;
  }

  /** Reloads the table if the metadata has changed or the sizes are old. */
  async refresh({epoch}) {
    if (epoch === this.#epoch && performance.now() - this.#fetched < REFRESH_MILLIS) {
      return;
    }
    const report = await getJson('/api/keyspaces');
    this.#epoch = report.epoch;
    this.#fetched = performance.now();
    this.#names = new Set(report.keyspaces.map(({name}) => name));
    this.#show(report);
  }

  /** Returns the title for a metric label, or null for requests that belong to no keyspace. */
  titleOf(label) {
    if (this.#names.has(label)) {
      return label;
    }
    if (label === 'none') {
      return null;
    }
    return label === 'other' ? 'All other keyspaces' : `${label} (dropped)`;
  }

  #show({keyspaces, nodes, nodes_reporting: reporting}) {
    const body = this.#section.querySelector('tbody');
    const titles = titlesOf(body);
    keyspaces.sort((a, b) => a.name.localeCompare(b.name, 'en'));
    each(body, keyspaces, () => row(titles), (line, keyspace) => {
      const [name, mode, level, options, size, reclaimable] = line.children;
      show(name, keyspace.name);
      show(mode, keyspace.mode.toUpperCase());
      show(level, keyspace.default_level);
      show(options, optionsOf(keyspace));
      show(size, bytes(keyspace.live_bytes) + (keyspace.feed_millis ? ` (feed ${bytes(keyspace.feed_bytes)})` : ''));
      show(reclaimable, bytes(keyspace.reclaimable_bytes));
    });
    const scope = reporting === nodes ? 'all replicas' : `the ${reporting} of ${nodes} nodes that report them`;
    show(this.#section.querySelector('caption'), `Sizes are estimates, summed over ${scope}.`);
  }
}

function optionsOf({options}) {
  return options.map(({label, type, value}) => label.replace('%s', (FORMATS[type] ?? String)(value))).join(', ') || '–';
}

function duration(millis) {
  const [unit, size] = TIME_UNITS.find(([, length]) => millis % length === 0);
  return `${count(millis / size)} ${unit}`;
}
