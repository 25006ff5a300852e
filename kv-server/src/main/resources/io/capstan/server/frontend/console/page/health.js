// Pure functions that summarize the response of /api/cluster.

import {list} from './format.js';

/** Returns the cluster's health as a tone (good, warning or bad), a title and a sentence. */
export function healthOf(cluster, problems) {
  const {nodes, shards, alarms} = cluster;
  if (shards.length === 0) {
    return {tone: 'warning', title: 'Waiting for a cluster', detail: ''};
  }
  const responding = new Set(nodes.filter(node => node.answers).map(node => node.id));
  const serving = shards.filter(shard => shard.serving);
  const led = serving.filter(shard => responding.has(shard.leader)).length;
  const detail = `${nodes.filter(node => node.ready).length} of ${nodes.length} nodes ready.`
    + ` ${led} of ${serving.length} Raft groups with a reachable leader.`;
  if (isMinority(cluster)) {
    return {tone: 'bad', title: 'No majority in reach', detail};
  }
  if (led < serving.length) {
    return {tone: 'bad', title: 'Leader unavailable', detail};
  }
  const severities = problems.map(problem => problem.severity);
  if (alarms.length > 0 || severities.some(severity => severity !== 'notice')) {
    return {tone: cluster.critical || severities.includes('critical') ? 'bad' : 'warning', title: 'Degraded', detail};
  }
  return {tone: 'good', title: 'Healthy', detail};
}

/** Returns true if the node that serves the page reaches at most half of the nodes, itself included. */
export function isMinority({nodes}) {
  return nodes.length > 1 && 2 * nodes.filter(node => node.answers).length <= nodes.length;
}

/** Explains which nodes are missing from the data, or returns an empty string if none is. */
export function reachOf(cluster) {
  const {nodes, answered_by: self} = cluster;
  const silent = nodes.filter(node => !node.answers).map(node => node.id);
  if (silent.length === 0) {
    return '';
  }
  return isMinority(cluster)
    ? `${self} reaches only ${nodes.length - silent.length} of ${nodes.length} nodes. Either it is on the minority side of a partition,`
      + ` or ${list(silent)} ${silent.length === 1 ? 'is' : 'are'} down. This page shows only this side; the other may be serving requests.`
    : `${self} gets no response from ${list(silent)}, whose figures are missing from this page.`;
}
