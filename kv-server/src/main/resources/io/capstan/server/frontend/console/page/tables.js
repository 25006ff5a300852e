// The tables of nodes and of shards.

import {each, html, set, show, showName} from './dom.js';
import {bytes} from './format.js';

/** Renders one row per node. */
export function showNodes(body, nodes, colors) {
  const titles = titlesOf(body);
  each(body, nodes, () => row(titles), (line, node) => {
    const [id, state, zone, weight, address, disk, copied, hints] = line.children;
    const healthy = node.answers && node.ready;
    set(line, {class: healthy ? null : 'bad'});
    showName(id, node.id, colors.of(node.id));
    show(state, stateOf(node));
    set(state, {title: node.silent_because || null});
    show(zone, [node.region, node.zone].filter(Boolean).join(' / ') || '–');
    show(weight, String(node.weight));
    show(address, node.address);
    show(disk, node.answers ? diskOf(node) : '–');
    show(copied, node.answers ? bytes(node.copied_bytes) : '–');
    show(hints, node.answers ? hintsOf(node) : '–');
  });
}

/** Renders one row per direction between two regions, or hides the section if there is none. */
export function showRegions(section, links) {
  section.hidden = links.length === 0;
  const body = section.querySelector('tbody');
  each(body, links, () => row(titlesOf(body)), (line, link) => {
    const [name, roundTrip, strong, eventual, sent] = line.children;
    set(line, {class: link.reachable ? null : 'bad'});
    show(name, `${link.from} → ${link.to}`);
    show(roundTrip, link.reachable ? time(link.round_trip_micros / 1000) : 'unreachable');
    show(strong, time(link.strong_lag_millis));
    show(eventual, time(link.eventual_lag_millis));
    show(sent, bytes(link.bytes));
  });
}

function time(millis) {
  return millis < 2000 ? `${Math.round(millis)} ms` : `${Math.floor(millis / 1000).toLocaleString('en')} s`;
}

/** Renders one row per shard. */
export function showShards(body, {shards, migrations}, colors) {
  const titles = titlesOf(body);
  each(body, shards, () => row(titles), (line, shard) => {
    const [id, leader, slices, size, load, replicas] = line.children;
    set(line, {class: shard.leader || !shard.serving ? null : 'bad'});
    show(id, shard.name);
    show(slices, slicesOf(shard, migrations));
    show(size, shard.live_bytes === undefined ? '–' : bytes(shard.live_bytes));
    show(load, shard.requests_per_second?.toLocaleString('en') ?? '–');
    if (shard.leader) {
      showName(leader, shard.leader, colors.of(shard.leader));
    } else {
      show(leader, 'none');
    }
    if (!replicas.firstElementChild) {
      replicas.append(html('ul'));
    }
    const all = [...shard.replicas, ...planned(shard)];
    each(replicas.firstElementChild, all, () => html('li'), (item, replica) => {
      const bad = replica.failure || (shard.serving && !replica.planned && replica.lag_entries === undefined);
      set(item, {class: bad ? 'bad' : null});
      show(item, `${replica.node}: ${stateOfReplica(replica)}${moveOf(replica, shard)}`);
    });
  });
}

/** Describes a shard's slices and its next migration. Only the first migration is running. */
function slicesOf(shard, migrations) {
  const next = migrations.find(({source, target}) => source === shard.id || target === shard.id);
  if (!next) {
    return shard.slices ?? '–';
  }
  const peer = next.source === shard.id ? `to shard ${next.target}` : `from shard ${next.source}`;
  return `${shard.slices} (${next === migrations[0] ? 'migrating' : 'queued:'} ${next.slices} ${peer})`;
}

/** Returns the planned replicas whose move has not started. */
function planned(shard) {
  const known = new Set(shard.replicas.map(replica => replica.node));
  return shard.planned_replicas
    .filter(node => !known.has(node))
    .map(node => ({node, planned: true}));
}

function stateOfReplica(replica) {
  if (replica.planned) {
    return 'planned';
  }
  if (replica.failure) {
    return 'stopped';
  }
  if (replica.copied_bytes !== undefined) {
    return `receiving a snapshot, ${bytes(replica.copied_bytes)} so far`;
  }
  return replica.lag_entries?.toLocaleString('en') ?? 'unknown';
}

function moveOf(replica, shard) {
  const end = shard.planned_replicas.length > 0 ? shard.planned_replicas : shard.next_replicas;
  if (end.length > 0 && !end.includes(replica.node)) {
    return ' (leaving)';
  }
  return replica.placed === false ? ' (joining)' : '';
}

function stateOf(node) {
  if (!node.answers) {
    return 'not responding';
  }
  return node.ready ? 'ready' : `not ready: ${node.not_ready_because}`;
}

function diskOf(node) {
  const free = `${bytes(node.disk_free_bytes)} of ${bytes(node.disk_total_bytes)}`;
  return node.writes_refused_for_disk ? `${free}; rejecting writes` : free;
}

function hintsOf(node) {
  return node.hints.length === 0
    ? 'none'
    : node.hints.map(hint => `${hint.rows.toLocaleString('en')} for ${hint.node}`).join(', ');
}

/** Returns the column headings. */
export function titlesOf(body) {
  return [...body.parentElement.querySelectorAll('thead th')].map(title => title.textContent);
}

/** Creates an empty row. On a narrow screen, each cell shows its own heading. */
export function row(titles) {
  const cells = titles.map((title, i) => {
    const cell = html(i === 0 ? 'th' : 'td');
    set(cell, i === 0 ? {scope: 'row'} : {'data-title': title});
    return cell;
  });
  return html('tr', '', ...cells);
}
