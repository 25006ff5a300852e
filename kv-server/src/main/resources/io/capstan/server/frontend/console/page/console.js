// Polls the node for the cluster's status and updates each section of the page.

import {getJson} from './api.js';
import {Chart} from './charts.js';
import {DataSections} from './data.js';
import {Colors, each, html, show, showName} from './dom.js';
import {KeyspaceTable} from './keyspaces.js';
import {showDisconnected, showOverview} from './overview.js';
import {Ring} from './ring.js';
import {showNodes, showRegions, showShards} from './tables.js';
import {Traffic} from './traffic.js';

const PAUSE_MILLIS = 1500;

const find = selector => document.querySelector(selector);
const seconds = () => performance.now() / 1000;

const nodeColors = new Colors(false);
const keyspaceColors = new Colors(true);
const ring = new Ring(find('#ring'), find('#slice'), find('#holders'), nodeColors);
const throughput = new Chart(find('#throughput'), 'Requests per second', rate);
const latency = new Chart(find('#latency'), 'Latency, 99th percentile', duration);
const keyspaceTable = new KeyspaceTable(find('#keyspaces'), keyspaceColors);
const traffic = new Traffic();
const data = new DataSections(nodeColors);
let lastResponse = new Date();
let caughtUp = false;

async function poll() {
  if (document.hidden) {
    caughtUp = false;
    document.addEventListener('visibilitychange', poll, {once: true});
    return;
  }
  try {
    if (!caughtUp) {
      recordTraffic((await getJson('/api/requests')).nodes);
      caughtUp = true;
    }
    const cluster = await getJson('/api/cluster');
    update(cluster);
    lastResponse = new Date();
    find('main').classList.remove('stale');
    await Promise.all([data.refresh(cluster), keyspaceTable.refresh(cluster.epoch)]);
    showTraffic(traffic.series(seconds()).filter(({name}) => keyspaceTable.titleOf(name)));
  } catch (failure) {
    console.warn(failure);
    showDisconnected(find('#overview'), lastResponse);
    find('main').classList.add('stale');
  }
  setTimeout(poll, PAUSE_MILLIS);
}

function recordTraffic(nodes) {
  nodes.forEach(node => traffic.add(node.id, node.requests ?? [], seconds()));
}

function update(cluster) {
  document.title = cluster.alarms.length === 0
    ? `${cluster.cluster_id} – Capstan`
    : `(${cluster.alarms.length}) ${cluster.cluster_id} – Capstan`;
  show(find('#cluster'), `Cluster ${cluster.cluster_id}, epoch ${cluster.epoch}.`);
  show(find('#summary'), `Cluster as seen by ${cluster.answered_by}`);
  cluster.nodes.forEach(node => nodeColors.of(node.id));
  showOverview(find('#overview'), cluster, nodeColors);
  showRegions(find('#regions'), cluster.region_links ?? []);
  ring.update(cluster.slices, cluster.nodes, cluster.moves_left);
  showNodes(find('#members tbody'), cluster.nodes, nodeColors);
  showShards(find('#shards tbody'), cluster, nodeColors);
  recordTraffic(cluster.nodes);
}

function showTraffic(keyspaces) {
  const lines = values => keyspaces.map(keyspace => (
    {color: keyspaceColors.of(keyspace.name), values: keyspace[values]}));
  throughput.update(lines('rates'));
  latency.update(lines('percentiles'));
  each(find('#traffic tbody'), keyspaces, keyspaceRow, (line, keyspace) => {
    const [name, requests, percentile] = line.children;
    showName(name, keyspaceTable.titleOf(keyspace.name), keyspaceColors.of(keyspace.name));
    show(requests, rate(keyspace.rates.at(-1)));
    show(percentile, duration(keyspace.percentiles.at(-1)));
  });
}

function keyspaceRow() {
  const name = html('th');
  name.scope = 'row';
  return html('tr', '', name, html('td'), html('td'));
}

function rate(value) {
  return value.toLocaleString('en', {maximumSignificantDigits: value < 100 ? 2 : 3});
}

function duration(value) {
  if (value === null) {
    return '–';
  }
  const millis = value * 1000;
  return millis < 1000 ? `${Number(millis.toPrecision(2))} ms` : `${Number(value.toPrecision(2))} s`;
}

poll();
