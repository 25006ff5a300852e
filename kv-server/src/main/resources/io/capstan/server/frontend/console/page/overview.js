// The top of the page: the cluster's health, and each node's state and leadership.

import {each, html, set, show, showName} from './dom.js';

/** Larger clusters get smaller cards, with the unhealthy nodes first. */
const FULL_CARDS_MAX = 8;
const NAMED_SHARDS_MAX = 4;

/** Renders the response of /api/cluster. */
export function showOverview(section, cluster, colors) {
  const {nodes, shards, alarms} = cluster;
  showHealth(section, healthOf(cluster));
  const dense = nodes.length > FULL_CARDS_MAX;
  const byRegion = [...nodes].sort((a, b) => (a.region ?? '').localeCompare(b.region ?? ''));
  const ordered = dense ? byRegion.sort((a, b) => isHealthy(a) - isHealthy(b)) : byRegion;
  const list = section.querySelector('#nodes');
  list.classList.toggle('dense', dense);
  each(list, ordered, card, (item, node) => {
    const [name, state, role, address] = item.children;
    const led = shards.filter(shard => shard.leader === node.id).map(shard => shard.name);
    set(item, {class: isHealthy(node) ? null : 'down'});
    showName(name, [node.id, node.region].filter(Boolean).join(' · '), colors.of(node.id));
    show(state, stateOf(node));
    show(role, roleOf(node, led, shards));
    role.classList.toggle('leader', node.answers && led.length > 0);
    show(address, [node.address, node.zone && `zone ${node.zone}`].filter(Boolean).join(' · '));
  });
  each(section.querySelector('#alarms'), alarms, () => html('li'), show);
}

/** Replaces the health summary while the node that serves the page is unreachable. */
export function showDisconnected(section, since) {
  const detail = `This node has not responded since ${since.toLocaleTimeString()}. The data shown is out of date.`;
  showHealth(section, {severity: 'critical', title: 'Disconnected', detail});
}

function showHealth(section, {severity, title, detail}) {
  set(section.querySelector('#health'), {class: severity});
  show(section.querySelector('#health h2'), title);
  show(section.querySelector('#health p'), detail);
}

function healthOf({nodes, shards, alarms}) {
  if (shards.length === 0) {
    return {severity: 'warning', title: 'Waiting for a cluster', detail: ''};
  }
  const responding = new Set(nodes.filter(node => node.answers).map(node => node.id));
  const serving = shards.filter(shard => shard.serving);
  const led = serving.filter(shard => responding.has(shard.leader)).length;
  const detail = `${nodes.filter(node => node.ready).length} of ${nodes.length} nodes ready.`
    + ` ${led} of ${serving.length} Raft groups with a reachable leader.`;
  if (led < serving.length) {
    return {severity: 'critical', title: 'Leader unavailable', detail};
  }
  return alarms.length > 0
    ? {severity: 'warning', title: 'Degraded', detail}
    : {severity: 'healthy', title: 'Healthy', detail};
}

function card() {
  return html('li', '', html('h3'), html('p', 'state'), html('p', 'role'), html('p', 'address'));
}

function isHealthy(node) {
  return node.answers && node.ready && !node.writes_refused_for_disk;
}

function stateOf(node) {
  if (!node.answers) {
    return 'Not responding';
  }
  if (node.writes_refused_for_disk) {
    return 'Disk full';
  }
  return node.ready ? 'Ready' : 'Not ready';
}

function roleOf(node, led, shards) {
  if (led.length > 0) {
    return `${node.answers ? 'Leader' : 'Last known leader'} of ${summarize(led)}`;
  }
  if (!node.answers) {
    return 'Role unknown';
  }
  const isReplica = shards.some(shard => shard.replicas.some(replica => replica.node === node.id));
  return isReplica ? 'Follower' : 'No Raft replicas';
}

/** Shortens a list of Raft groups, for example to "shards 0, 3 and metadata". */
function summarize(groups) {
  const ids = groups.filter(name => name !== 'metadata').map(name => name.replace('shard ', ''));
  const shards = ids.length > NAMED_SHARDS_MAX
    ? `${ids.length} shards` : `${ids.length === 1 ? 'shard' : 'shards'} ${ids.join(', ')}`;
  return [ids.length > 0 && shards, groups.includes('metadata') && 'metadata'].filter(Boolean).join(' and ');
}
