// The columns of the table of shards.

import {html} from '../dom.js';
import {bytes, count} from '../format.js';
import {anchor, named} from '../widgets.js';

/** Returns the columns for shards that also have the cluster's `migrations`. */
export function shardColumns(colors) {
  return [
    {title: 'Shard', kind: 'id', cell: shard => (shard.id === undefined ? shard.name : anchor(shard.name, 'ring', {shard: shard.id}))},
    {title: 'Leader', cell: ({leader}) => (leader ? named(leader, colors.of(leader)) : 'none')},
    {title: 'Slices', cell: shard => slicesOf(shard, shard.migrations)},
    {title: 'Size', kind: 'number', cell: shard => bytes(shard.live_bytes)},
    {title: 'Requests/s', kind: 'number', cell: shard => count(shard.requests_per_second)},
    {title: 'Replicas and their lag in log entries', cell: replicas},
  ];
}

function replicas(shard) {
  return html('ul', '', ...[...shard.replicas, ...planned(shard)].map(replica => {
    const bad = replica.failure || (shard.serving && !replica.planned && replica.lag_entries === undefined);
    return html('li', bad ? 'bad' : '', `${replica.node}: ${stateOfReplica(replica)}${moveOf(replica, shard)}`);
  }));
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
