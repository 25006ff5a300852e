// Polls the node for the cluster's status and updates each section of the page.

import {Chart} from './charts.js';
import {Colours, each, html, set, show, showName} from './dom.js';
import {Playground} from './playground.js';
import {Ring} from './ring.js';
import {showNodes, showShards} from './tables.js';
import {Traffic} from './traffic.js';

const PAUSE_MILLIS = 1500;
const TIMEOUT_MILLIS = 5000;

const find = selector => document.querySelector(selector);
const seconds = () => performance.now() / 1000;

const nodeColours = new Colours(false);
const keyspaceColours = new Colours(true);
const ring = new Ring(find('#ring'), find('#slice'), find('#holders'), nodeColours);
const throughput = new Chart(find('#throughput'), 'Requests per second', rate);
const latency = new Chart(find('#latency'), 'Latency, 99th percentile', duration);
const traffic = new Traffic();
const playground = new Playground(find('#playground'), nodeColours);
let answered = seconds();
let caughtUp = false;

async function get(path) {
  const response = await fetch(path, {signal: AbortSignal.timeout(TIMEOUT_MILLIS)});
  if (!response.ok) {
    throw new Error(`${path}: ${response.status}`);
  }
  return response.json();
}

async function poll() {
  if (document.hidden) {
    caughtUp = false;
    document.addEventListener('visibilitychange', poll, {once: true});
    return;
  }
  try {
    if (!caughtUp) {
      recordTraffic((await get('/api/requests')).nodes);
      caughtUp = true;
    }
    update(await get('/api/cluster'));
    answered = seconds();
    find('#stale').hidden = true;
    await playground.refresh();
  } catch (failure) {
    const ago = Math.round(seconds() - answered);
    show(find('#stale'), `This node has not responded for ${ago} s. The data shown is out of date.`);
    find('#stale').hidden = false;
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
  show(find('#cluster'), cluster.cluster_id);
  show(find('#summary'),
    `${cluster.nodes.length} nodes, epoch ${cluster.epoch}, as seen by node ${cluster.answered_by}`);
  set(find('#alarms'), {class: cluster.alarms.length === 0 ? 'well' : 'alarmed'});
  const alarms = cluster.alarms.length === 0 ? ['None. All nodes are ready.'] : cluster.alarms;
  each(find('#alarms ul'), alarms, () => html('li'), show);
  cluster.nodes.forEach(node => nodeColours.of(node.id));
  playground.update(cluster.nodes);
  ring.update(cluster.slices, cluster.nodes, cluster.moves_left);
  showNodes(find('#members tbody'), cluster.nodes, nodeColours);
  showShards(find('#shards tbody'), cluster.shards, nodeColours);
  recordTraffic(cluster.nodes);
  showTraffic(traffic.series(seconds()));
}

function showTraffic(keyspaces) {
  const lines = values => keyspaces.map(keyspace => (
    {colour: keyspaceColours.of(keyspace.name), values: keyspace[values]}));
  throughput.update(lines('rates'));
  latency.update(lines('percentiles'));
  each(find('#keyspaces'), keyspaces, keyspaceRow, (line, keyspace) => {
    const [name, requests, percentile] = line.children;
    showName(name, keyspace.name, keyspaceColours.of(keyspace.name));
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
