// The columns of the overview's table of nodes.

import {bytes, count, micros, percent, rate} from '../format.js';
import {anchor, badge, meter, muted, named, toneOf} from '../widgets.js';

/** Returns the longer of the sync times of the Raft logs and the EVENTUAL rows, or null if there was no sync. */
export function slowestSync(sample) {
  const times = [sample?.sync_micros, sample?.eventual_sync_micros].filter(time => time >= 0);
  return times.length > 0 ? Math.max(...times) : null;
}

/** Returns the id of the node with the longest round trip, and that time. */
export function slowestLink(sample) {
  return Object.entries(sample?.round_trip_micros ?? {}).sort((a, b) => b[1] - a[1])[0];
}

export function stateBadge(node) {
  if (!node.answers) {
    return badge('bad', 'Not responding');
  }
  if (node.writes_refused_for_disk) {
    return badge('bad', 'Disk full');
  }
  return node.ready ? badge('good', 'Ready') : badge('warning', 'Not ready');
}

/** Returns a numeric column that is empty for a node without the value. */
function measured(title, hint, value, cell) {
  const by = node => (node.answers ? value(node) ?? null : null);
  return {title, hint, kind: 'number', by, cell: node => (by(node) === null ? muted('–') : cell(by(node), node))};
}

const share = used => meter(used, percent(used), toneOf(used));

export function machineColumns(colors) {
  return [
    {title: 'Node', kind: 'id', by: node => node.id, cell: node => [named(anchor(node.id, 'ring', {node: node.id}), colors.of(node.id)), node.region && muted(` ${node.region}`)]},
    {title: 'State', cell: stateBadge},
    measured('Leads', 'The number of Raft groups that the node leads', node => node.leads, count),
    measured('Requests/s', null, node => node.rate, rate),
    measured('Process CPU', null, node => node.resources?.process_cpu, share),
    measured('Machine CPU', 'All processes', node => node.resources?.machine_cpu, share),
    measured('Heap', 'The bar shows the share of the limit', node => node.resources?.heap_bytes,
      (used, {resources}) => meter(used / resources.heap_max_bytes, bytes(used), toneOf(resources.heap_live_bytes / resources.heap_max_bytes))),
    measured('Memory', 'The resident size of the process', node => node.resources?.resident_bytes, bytes),
    measured('Disk free', 'The bar shows the used share', node => node.disk_free_bytes,
      (free, {disk_total_bytes: total}) => meter(1 - free / total, bytes(free), toneOf(1 - free / total))),
    measured('Disk sync', 'The mean of the last five seconds', node => slowestSync(node.resources), micros),
    measured('Slowest link', 'The longest round trip to a node that responds', node => slowestLink(node.resources)?.[1],
      (time, node) => [micros(time), muted(` to ${slowestLink(node.resources)[0]}`)]),
  ];
}
