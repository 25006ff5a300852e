// The details of nodes, of the links between them and between regions, and of shards.

import {age, bytes, count, micros} from '../format.js';
import {Table} from '../table.js';
import {badge, muted, named, note} from '../widgets.js';
import {stateBadge} from './machines.js';
import {shardColumns} from './shards.js';

const ifAnswers = cell => node => (node.answers ? cell(node) : muted('–'));

const REGION_COLUMNS = [
  {title: 'Link', cell: link => `${link.from} → ${link.to}`},
  {title: 'Round trip', kind: 'number', cell: link => (link.reachable ? micros(link.round_trip_micros) : 'unreachable')},
  {title: 'STRONG lag', kind: 'number', cell: link => age(link.strong_lag_millis)},
  {title: 'EVENTUAL lag', kind: 'number', cell: link => age(link.eventual_lag_millis)},
  {title: 'Sent', kind: 'number', cell: link => bytes(link.bytes)},
];

export class Nodes {
  #section;
  #nameColumn;
  #members;
  #regions;
  #shards;
  #trips = {ids: ''};

  constructor(section, {colors}) {
    this.#section = section;
    this.#nameColumn = {title: 'Node', kind: 'id', cell: node => named(node.id, colors.of(node.id))};
    this.#members = new Table(section.querySelector('#members'), {
      cards: true,
      key: node => node.id,
      tone: node => !node.ready && 'bad',
      columns: [
        this.#nameColumn,
        {title: 'State', cell: node => [stateBadge(node), note(node.not_ready_because || node.silent_because)]},
        {title: 'Location', cell: node => [node.region, node.zone].filter(Boolean).join(' / ') || '–'},
        {title: 'Address', kind: 'id', cell: node => node.address},
        {title: 'Release', cell: ifAnswers(node => node.release || node.version)},
        {title: 'Uptime', kind: 'number', cell: node => age(node.uptime_millis)},
        {title: 'Weight', kind: 'number', cell: node => count(node.weight)},
        {title: 'Disk free', kind: 'number', cell: ifAnswers(node => `${bytes(node.disk_free_bytes)} of ${bytes(node.disk_total_bytes)}`)},
        {title: 'Transferred', kind: 'number', cell: node => bytes(node.copied_bytes)},
        {title: 'Pending hints', cell: ifAnswers(node => node.hints.map(hint => `${count(hint.rows)} for ${hint.node}`).join(', ') || 'none')},
      ],
    });
    this.#regions = new Table(section.querySelector('#regions'), {
      cards: true, columns: REGION_COLUMNS, key: link => `${link.from} ${link.to}`, tone: link => !link.reachable && 'bad',
    });
    this.#shards = new Table(section.querySelector('#shards'), {
      cards: true, columns: shardColumns(colors), key: shard => shard.name, tone: shard => shard.serving && !shard.leader && 'bad',
    });
  }

  refresh({nodes, region_links: links, shards, migrations}) {
    this.#members.update(nodes, 'This node has not joined a cluster yet.');
    this.#section.querySelector('#regions').hidden = links.length === 0;
    this.#regions.update(links);
    this.#shards.update(shards.map(shard => ({...shard, migrations})), 'There are no shards yet.');
    this.#showRoundTrips(nodes);
  }

  #showRoundTrips(nodes) {
    const panel = this.#section.querySelector('#round-trips');
    const ids = nodes.map(node => node.id);
    panel.hidden = nodes.length < 2;
    if (this.#trips.ids !== ids.join()) {
      const columns = [this.#nameColumn, ...ids.map(id => ({title: id, kind: 'number', cell: from => roundTrip(from, id)}))];
      panel.lastElementChild.replaceChildren();
      this.#trips = {ids: ids.join(), table: new Table(panel.lastElementChild, {columns, key: node => node.id})};
    }
    this.#trips.table.update(nodes);
  }
}

function roundTrip(from, to) {
  if (from.id === to || !from.resources) {
    return muted(from.id === to ? '' : 'unknown');
  }
  const times = from.resources.round_trip_micros;
  return Object.hasOwn(times, to) ? micros(times[to]) : badge('bad', 'no reply');
}
