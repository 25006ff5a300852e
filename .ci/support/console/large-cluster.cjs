// Generated responses of the console's routes: 12 nodes and 200 keyspaces, with markup in all text.

const {MARKUP} = require('./page.cjs');

const range = (length, make) => Array.from({length}, (_, i) => make(i));
const base64 = text => Buffer.from(text).toString('base64');

const IDS = range(12, i => `n${i + 1}`);
const NAMES = range(200, i => (i === 7 ? `tenant_${'x'.repeat(57)}` : `tenant-${i}`));
const BOUNDS = [500, 1000, 2500, 5000, 10_000, 25_000, 100_000];
const STAGES = ['admission', 'queue', 'lock_wait', 'log_sync', 'replication', 'apply', 'read', 'response'];
const STARTED = Date.now() - 3_600_000;

const wave = (node, step) => 1 + 0.25 * Math.sin(node + step / 3);
const lastStep = () => (Date.now() - STARTED) / 5000;

function requests(node, step) {
  const keyspaces = NAMES.slice(0, 50).map((keyspace, i) => {
    const total = Math.round((step + 0.5 * Math.sin(step / 4 + i)) * 2000 / (i + 1));
    return {keyspace, requests: total, errors: 0, within_micros: BOUNDS.map((bound, b) => [bound, b > i % 5 ? total : total >> 1])};
  });
  return {uptime_millis: step * 5000, keyspaces};
}

function resources(node, step) {
  return {
    uptime_millis: step * 5000, process_cpu: (0.1 + node / 24) * wave(node, step), machine_cpu: 0.3 + node / 20,
    heap_bytes: 2 ** 29 * wave(node, step), heap_live_bytes: 2 ** 28, heap_max_bytes: 2 ** 31, resident_bytes: 2 ** 30,
    sync_micros: (node === 4 ? 40_000 : 900) * wave(node, step),
    round_trip_micros: Object.fromEntries(IDS.map((id, i) => [id, (i >> 2 === node >> 2 ? 300 : 40_000) * wave(node, step)]).filter((_, i) => i !== node)),
  };
}

function keyspace(base, name, i) {
  const measured = i % 10 !== 3;
  const latencies = [['get', 'strong'], ['get', 'session'], ['put', '']].map(([operation, level], row) => (
    {operation, level, per_second: 900 / (i + row + 1), mean_micros: 900 * (row + 1), p50_micros: 700 * (row + 1), p99_micros: 3000 * (row + 1) + 50 * i}));
  return {
    ...base, name, rows: measured ? 1000 * i : null, bytes: measured ? i * 2 ** 20 : null, sampled: i > 4,
    live_bytes: 3 * i * 2 ** 20, reclaimable_bytes: (i % 7) * 2 ** 18, feed_bytes: i % 4 === 0 ? 2 ** 19 : undefined, busiest_node_rate: 170, latencies,
    limits: {bytes: i % 5 < 4 ? 5 * 2 ** 20 * Math.ceil(i / 4.5 + 0.1) : 0, rate: i === 4 ? 200 : 0, exceeded: i === 6 ? `Too large: ${MARKUP}` : undefined},
  };
}

function slowRequest(i) {
  const stages = STAGES.map((stage, s) => (
    {stage, micros: s === 2 + i % 3 ? 40_000 + 90 * i : 500 * s, waited_for: {lock_wait: MARKUP, replication: 'n5'}[stage] ?? ''}));
  return {
    node: IDS[i % 12], time_millis: STARTED + 3_600_000 - 500 * i, operation: i % 3 ? 'put' : 'transact', keyspaces: [NAMES[i % 9]], user: i % 2 ? MARKUP : 'shop',
    key_base64: base64(i === 1 ? MARKUP.repeat(100) : `orders/${i % 20}`), rows: 1, bytes: 300, error: i === 2 ? 'DEADLINE_EXCEEDED' : '',
    micros: stages.reduce((sum, stage) => sum + stage.micros, 0), stages,
  };
}

/** Returns a function for each path, which enlarges a real cluster's `/api/cluster` and one of its keyspaces. */
exports.largeCluster = (cluster, oneKeyspace) => ({
  '/api/cluster': () => ({
    ...cluster,
    journals: [NAMES[0]],
    nodes: IDS.map((id, i) => ({
      ...cluster.nodes[0], id, region: ['eu', 'us', 'ap'][i >> 2], zone: i === 0 ? MARKUP : 'a', requests: [requests(i, lastStep())], resources: resources(i, lastStep()),
      operations: i === 4 ? [{kind: 'snapshot', subject: MARKUP, unit: 'bytes', done: 2 ** 28, total: 2 ** 30, millis_left: 95_000}] : [],
    })),
    region_links: [{from: 'eu', to: 'us', reachable: true, round_trip_micros: 80_000, strong_lag_millis: 90, eventual_lag_millis: 0, bytes: 2 ** 30}],
  }),
  '/api/requests': () => ({nodes: IDS.map((id, i) => ({id, requests: range(62, step => requests(i, lastStep() - 61 + step))}))}),
  '/api/overview': () => ({
    problems: [{severity: 'warning', text: `The disk of n5 is slow. ${MARKUP}`, remedy: MARKUP}],
    not_checked: [],
    events: range(200, i => ({id: `e${i}`, time_millis: STARTED - i * 1000, kind: ['election', 'failure', 'move', 'split'][i % 4], text: MARKUP})),
    nodes: IDS.map((id, i) => ({id, samples: range(60, step => resources(i, lastStep() - 59 + step))})),
  }),
  '/api/keyspaces': () => (
    {epoch: cluster.epoch, nodes: 12, nodes_reporting: 12, nodes_reporting_latency: 11, keyspaces: NAMES.map((name, i) => keyspace(oneKeyspace, name, i))}),
  '/api/slow': () => (
    {missing: {n12: 'its release lacks this report'}, now_millis: Date.now(), threshold_micros: {n1: 5000, n2: 1e6, n3: 1e6}, requests: range(1000, slowRequest)}),
  '/api/hot-keys': () => (
    {missing: {}, keys: range(32, i => ({keyspace: NAMES[i], key_base64: base64(i ? `cart/${i}` : MARKUP), requests_per_second: {n1: Math.round(9000 / (i + 1))}}))}),
  '/api/conflicts': () => {
    const write = {version: '01', time_millis: STARTED, deleted: false, value_bytes: 4000, value_base64: base64(MARKUP)};
    return {missing: {}, more: true, conflicts: range(3, i => ({key_base64: base64(`${MARKUP}${i}`), lost: write, present: {...write, deleted: true}}))};
  },
  '/api/consumers': () => ({consumers: range(200, i => ({
    keyspace: NAMES[i], name: `worker-${i}`, state: i === 150 ? 'failing' : 'running', instances: 2, lag_millis: i === 150 ? 400_000 : i % 3 * 40,
    failures: i === 150 ? [{change: '17:4', key_base64: base64(MARKUP), error: MARKUP}] : [],
  }))}),
  '/api/snapshots': () => (
    {missing: {}, snapshots: [{id: '00c0ffee00c0ffee', keyspaces: NAMES.slice(0, 3), owner: MARKUP, age_millis: 200_000, left_millis: 50_000, nodes: IDS}]}),
  '/api/settings': () => ({missing: {}, settings: [{
    name: 'log-level', differs: true, notable: true, live: true, sources: ['default', 'override'],
    values: [{value: 'info', nodes: IDS.slice(1)}, {value: MARKUP, nodes: ['n1']}], overrides: [{node: 'n1', millis_left: 500_000, configured_value: 'info'}],
  }]}),
});
