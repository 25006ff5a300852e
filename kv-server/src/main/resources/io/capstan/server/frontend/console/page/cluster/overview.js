// The overview: the cluster's health, its load over time, its nodes and its timeline.

import {getJson} from '../api.js';
import {html, patch, show} from '../dom.js';
import {bytes, clock, count, micros, percent, rate} from '../format.js';
import {healthOf} from '../health.js';
import {remember} from '../routes.js';
import {Table} from '../table.js';
import {badge, tile, toneOf} from '../widgets.js';
import {LoadCharts} from './load.js';
import {machineColumns} from './machines.js';
import {Traffic} from './traffic.js';

const REPORT_MILLIS = 4000;

/** After a longer pause, the samples of the last five minutes are fetched again. */
const PAUSE_SECONDS_MAX = 15;

const SEVERITIES = {critical: 'bad', warning: 'warning', notice: ''};
const EVENTS = {failure: 'bad', election: 'warning', recovery: 'good'};

export class Overview {
  #section;
  #app;
  #traffic = new Traffic();
  #sampled = -Infinity;
  #by;
  #charts;
  #machines;
  #timeline;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#charts = new LoadCharts(section.querySelector('#charts'), app.colors);
    this.#machines = new Table(section.querySelector('#machines'), {
      columns: machineColumns(app.colors), key: node => node.id, sort: 'Node', tone: node => !node.answers && 'bad',
    });
    this.#timeline = new Table(section.querySelector('#timeline'), {
      key: event => event.id,
      limit: 10,
      columns: [
        {title: 'Time', kind: 'time', cell: event => clock(event.time_millis)},
        {title: 'Kind', kind: 'time', cell: event => badge(EVENTS[event.kind] ?? '', event.kind)},
        {title: 'Event', cell: event => event.text},
      ],
    });
    this.#by = section.querySelector('[name=by]');
    this.#by.addEventListener('change', () => {
      remember({by: this.#by.value});
      this.#charts.showTraffic(this.#traffic, this.#by.value || 'keyspace');
    });
  }

  open(parameters) {
    this.#by.value = parameters.get('by') === 'node' ? 'node' : '';
  }

  async refresh(cluster) {
    const [report] = await Promise.all([this.#app.read('/api/overview', REPORT_MILLIS), this.#sample(cluster)]);
    this.#showFindings(cluster, report);
    this.#showTotals(cluster);
    this.#charts.showTraffic(this.#traffic, this.#by.value || 'keyspace');
    this.#charts.showResources(report.nodes);
    const rates = new Map(this.#traffic.series('node').map(({name, rates}) => [name, rates.at(-1)]));
    this.#machines.update(cluster.nodes.map(node => ({
      ...node, rate: rates.get(node.id) ?? 0, leads: cluster.shards.filter(shard => shard.leader === node.id).length,
    })), 'This node has not joined a cluster yet.');
    this.#timeline.update(report.events, 'The nodes report no elections, failures, moves or splits since they started.');
  }

  async #sample(cluster) {
    const now = performance.now() / 1000;
    const continued = now - this.#sampled < PAUSE_SECONDS_MAX && cluster.nodes.every(node => this.#traffic.add(node.id, node.requests ?? []));
    if (!continued) {
      const {nodes} = await getJson('/api/requests');
      this.#traffic = new Traffic();
      nodes.forEach(node => this.#traffic.add(node.id, node.requests));
    }
    this.#sampled = performance.now() / 1000;
  }

  #showFindings(cluster, {problems, not_checked: unchecked}) {
    const {tone, title, detail} = healthOf(cluster, problems);
    const [headline, list, footnote] = this.#section.querySelector('#findings').children;
    patch(headline, html('h2', tone, title), html('p', 'muted', detail));
    patch(list, ...problems.map(({severity, text, remedy}) => (
      html('li', '', badge(SEVERITIES[severity], severity), html('div', '', html('p', '', text), html('p', 'hint', remedy))))));
    show(footnote, unchecked.length > 0 ? `Not checked: ${unchecked.join(' ')}` : '');
    this.#app.report(problems);
  }

  #showTotals({nodes}) {
    const [all] = this.#traffic.series('cluster');
    const up = nodes.filter(node => node.answers);
    const used = node => node && 1 - node.disk_free_bytes / node.disk_total_bytes;
    const fullest = up.filter(node => node.disk_total_bytes > 0).sort((a, b) => used(b) - used(a))[0];
    const busiest = up.filter(node => node.resources?.machine_cpu >= 0).sort((a, b) => b.resources.machine_cpu - a.resources.machine_cpu)[0];
    const counted = up.every(node => node.resources);
    const failed = all?.errors.at(-1) ?? 0;
    const ready = nodes.filter(node => node.ready).length;
    patch(this.#section.querySelector('#totals'),
      tile('Requests', `${rate(all?.rates.at(-1) ?? 0)}/s`, 'served by all nodes'),
      tile('Latency', micros(all?.percentiles.at(-1)), '99th percentile'),
      tile('Failed requests', counted || failed > 0 ? `${rate(failed)}/s` : 'unknown', counted ? 'not served in time' : 'not reported by all nodes', failed > 0 ? 'bad' : ''),
      tile('Nodes', `${count(ready)} of ${count(nodes.length)}`, 'ready', ready < nodes.length ? 'bad' : ''),
      tile('Busiest machine', percent(busiest?.resources.machine_cpu), busiest ? `CPU of ${busiest.id}` : 'not reported', toneOf(busiest?.resources.machine_cpu)),
      tile('Fullest disk', percent(used(fullest)), fullest ? `${bytes(fullest.disk_free_bytes)} free on ${fullest.id}` : 'not reported', toneOf(used(fullest))));
  }
}
