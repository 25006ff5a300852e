// The overview: the cluster's problems and its requests.

import {getJson} from './api.js';
import {Chart} from './charts.js';
import {Colors, each, html, show, showName} from './dom.js';
import {micros, rate} from './format.js';
import {row} from './tables.js';
import {Traffic} from './traffic.js';

const latency = seconds => micros(seconds && seconds * 1e6);

export class Overview {
  #section;
  #traffic = new Traffic();
  #colors = new Colors();
  #throughput;
  #latency;

  constructor(section) {
    this.#section = section;
    this.#throughput = new Chart(section.querySelector('#throughput'), 'Requests per second', rate);
    this.#latency = new Chart(section.querySelector('#latency'), 'Latency, 99th percentile', latency);
  }

  async refresh({alarms}) {
    each(this.#section.querySelector('#alarms'), alarms, () => html('li'), show);
    const {nodes} = await getJson('/api/requests');
    const now = performance.now() / 1000;
    nodes.forEach(node => this.#traffic.add(node.id, node.requests, now));
    const keyspaces = this.#traffic.series(now).filter(({name}) => name !== 'none');
    const lines = values => keyspaces.map(keyspace => ({color: this.#colors.of(keyspace.name), values: keyspace[values]}));
    this.#throughput.update(lines('rates'));
    this.#latency.update(lines('percentiles'));
    each(this.#section.querySelector('tbody'), keyspaces, () => row(['', '', '']), ({children}, keyspace) => {
      showName(children[0], keyspace.name, this.#colors.of(keyspace.name));
      show(children[1], rate(keyspace.rates.at(-1)));
      show(children[2], latency(keyspace.percentiles.at(-1)));
    });
  }
}
