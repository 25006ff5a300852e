// The steps that test the ring.

const assert = require('node:assert/strict');
const {largeRing} = require('./large-ring.cjs');
const {MARKUP, kv, leaderOfShard0} = require('./page.cjs');

const count = (ui, selector) => ui.page.locator(selector).count();
const texts = (ui, selector) => ui.page.locator(selector).allTextContents();

/** Waits until exactly this many elements match. */
function seesExactly(ui, number, selector) {
  return ui.page.waitForFunction(([wanted, css]) => document.querySelectorAll(css).length === wanted, [number, selector], {polling: 100});
}

const serves = (ui, service, keys) => ui.sees('#services li', new RegExp(`^${service}.*${keys}$`));

/** Types a key, and returns its location as the page shows it. */
async function locate(ui, keyspace, key) {
  await ui.open('ring');
  await ui.page.fill('#finder [name=key]', '');
  await ui.sees('#selection', 'Type a key');
  await ui.page.selectOption('#finder [name=keyspace]', keyspace);
  await ui.page.fill('#finder [name=key]', key);
  await ui.sees('#selection h3', 'Slice');
  const [slice, shard] = (await ui.page.textContent('#selection h3')).match(/\d+/g).map(Number);
  const [leader] = await texts(ui, '#selection li:has-text("leader") .name');
  return {slice, shard, leader, replicas: await texts(ui, '#selection li .name')};
}

/** Checks the location of a typed key against the receipt of a put. `parameter` is the key for the HTTP API. */
async function matchesReceipt(ui, keyspace, key, parameter) {
  const response = await fetch(`${process.env.PAGE_URL}/v1/keyspaces/${keyspace}/keys/-?${parameter}`, {method: 'PUT', body: 'v'});
  assert.ok(response.ok, await response.text());
  const receipt = JSON.parse(response.headers.get('Capstan-Receipt'));
  const shown = await locate(ui, keyspace, key);
  assert.deepEqual(shown.replicas, response.headers.get('Capstan-Replicas').split(','));
  assert.deepEqual([shown.shard, shown.leader], receipt.path === 'log' ? [receipt.shard, receipt.served_by] : [undefined, undefined]);
  return shown;
}

const tuple = (...components) => `key_tuple=${encodeURIComponent(JSON.stringify(components))}`;

async function locations(ui) {
  const urls = [];
  const record = request => urls.push(request.url());
  ui.page.on('request', record);
  const shards = new Set();
  for (let i = 1; i <= 3; i++) {
    shards.add((await matchesReceipt(ui, 'strong', `(acme, web app, ${i})`, tuple('acme', 'web app', i))).shard);
  }
  assert.ok(shards.size > 1);
  await matchesReceipt(ui, 'strong', 'b\\xff\\x00', 'key=b%FF%00');
  await matchesReceipt(ui, 'eventual', MARKUP, `key=${encodeURIComponent(MARKUP)}`);
  assert.equal(await count(ui, '.needle circle'), 3);
  await ui.capture('ring-key');
  const {slice} = await matchesReceipt(ui, 'tagged', '({acme}, web app, 1)', tuple(['acme'], 'web app', 1));
  assert.equal((await locate(ui, 'strong', '(acme)')).slice, slice);
  ui.page.off('request', record);
  assert.deepEqual(urls.filter(url => url.includes('acme')), []);
  await ui.page.reload();
  await ui.sees('#selection h3', `Slice ${slice} in`);
  for (const [key, problem] of [['(acme', 'Write a tuple as'], ['x'.repeat(5000), '4096'], ['é'.repeat(9000), 'could not be located']]) {
    await ui.page.fill('#finder [name=key]', key);
    await ui.sees('#selection .notice', problem);
  }
}

/** Moves a slice to a new shard while the page shows a key in it. A pinned key with that slice stays. */
async function split(ui) {
  const {slice, shard} = await locate(ui, 'strong', 'greeting');
  kv('admin', 'shard', 'split', String(shard), '--at', String(slice), '--no-wait');
  await ui.sees('#selection h3', `Slice ${slice} in shard 4`);
  await ui.page.locator('#moves').waitFor({state: 'hidden'});
  assert.equal(await count(ui, '#circle .shard'), 5);
  await ui.capture('ring-split');
  assert.equal((await matchesReceipt(ui, 'pinned', 'greeting', 'key=greeting')).shard, shard);
}

async function selection(ui) {
  const leader = await leaderOfShard0();
  await ui.open('ring');
  await ui.sees('#circle .replicas .leader', leader);
  await serves(ui, 'Quorum all', 'all keys');
  await ui.capture('ring');
  await ui.page.click('#circle .network [data-select="node=n2"]');
  await ui.sees('#selection', 'Reaches all nodes');
  assert.equal(await count(ui, '#circle .track.faint'), 2);
  await ui.page.locator('#circle .replicas .leader').click();
  await ui.sees('#selection', `${leader} leads it`);
  await ui.page.goBack();
  await ui.sees('#ring-nodes [aria-pressed=true]', 'n2');
  const {width} = await ui.page.locator('#circle').boundingBox();
  await ui.page.click('#circle', {position: {x: width / 2 + 2, y: width * 0.85}});
  await ui.sees('#selection h3', 'Slice 127');
  for (const [key, hash] of [['ArrowRight', '?slice=128'], ['End', '?slice=255'], ['ArrowRight', '?slice=0'], ['ArrowDown', '?shard=0'], ['Escape', '']]) {
    await ui.page.press('#circle', key);
    assert.equal(new URL(ui.page.url()).hash, `#/ring${hash}`);
  }
  await ui.page.press('#ring-nodes [data-select="node=n3"]', 'Enter');
  await ui.sees('#ring-nodes :focus[aria-pressed=true]', 'n3');
  for (const [parameter, text] of [[`node=${encodeURIComponent(MARKUP)}`, MARKUP], ['shard=x', 'no such shard'], ['slice=256', '0 to 255']]) {
    await ui.page.goto(`/#/ring?${parameter}`);
    await ui.sees('#selection', text);
  }
}

async function largeCluster(ui) {
  let ring = largeRing();
  await ui.page.route('/api/ring', route => route.fulfill({json: ring}));
  await ui.open('ring');
  await serves(ui, 'Writes and strong reads', '15 of 16 shards');
  await ui.sees('#moves', 'Slices 184–191 are migrating from shard 11 to shard 16, 3.1 MB so far');
  await ui.sees('#moves', /Shard 2 is moving from n\d to n\d \(being copied, 5.2 MB so far\)/);
  assert.deepEqual(await Promise.all(['.track', '.shard', '.leader', '.leaderless', '.migration'].map(css => count(ui, `#circle ${css}`))), [12, 16, 15, 1, 1]);
  for (const [reducedMotion, moving] of [['no-preference', true], ['reduce', false]]) {
    await ui.page.emulateMedia({reducedMotion});
    assert.equal(await ui.page.evaluate(() => document.getAnimations().length > 0), moving);
  }
  await ui.capture('ring-large');
  ring = largeRing(number => `${MARKUP}-${number}`);
  await ui.page.click('#ring summary');
  await ui.sees('#ring table', `${MARKUP}-12 (no response)`);
  await ui.sees('#ring tr', /^Shard 580–95no leader/);
  await ui.page.click('#ring-nodes button >> nth=3');
  await ui.sees('#selection', 'to come');
  await ui.capture('ring-names', '#ring');
  await ui.page.emulateMedia({reducedMotion: null});
  await ui.page.unroute('/api/ring');
  await ui.page.reload();
}

async function majoritySide(ui) {
  await ui.open('ring');
  await ui.sees('#ring-nodes button', /n3.*no response/);
  await seesExactly(ui, 2, '#circle .link.cut');
  await serves(ui, 'Writes and strong reads', 'all keys');
  await serves(ui, 'Quorum majority', 'all keys');
  await serves(ui, 'Quorum all', 'no keys');
  assert.equal(await count(ui, '#circle .link'), 3);
}

/** Also checks that the page shows no leader, and no link between the two nodes that are out of reach. */
async function minoritySide(ui) {
  await ui.open('ring');
  await serves(ui, 'Quorum majority', 'no keys');
  await serves(ui, 'Writes and strong reads', 'no keys');
  await serves(ui, 'Reads that may be stale', 'all keys');
  await serves(ui, 'Quorum one', 'all keys');
  assert.deepEqual([await count(ui, '#circle .leader'), await count(ui, '#circle .link')], [0, 2]);
  assert.equal((await locate(ui, 'strong', 'greeting')).leader, undefined);
  await ui.sees('#selection', 'reaches 1 of 3 replicas, too few for a leader');
}

module.exports = {
  async healthy(ui) {
    await selection(ui);
    await largeCluster(ui);
  },

  nodeDown: majoritySide,
  minority: minoritySide,

  async connected(ui) {
    kv('keyspace', 'create', 'tagged', '--hash-tags');
    kv('keyspace', 'create', 'pinned', '--pinned');
    await locations(ui);
    await split(ui);
  },

  async partitioned(ui) {
    await majoritySide(ui);
    await ui.capture('ring-majority');
    const cutOff = new URL(process.env.PAGE_URL);
    cutOff.port = Number(cutOff.port) + 2;
    await ui.page.goto(cutOff.href);
    await minoritySide(ui);
    await serves(ui, 'Local majority in ap', 'all keys');
    await ui.capture('ring-minority');
    for (const [request, served] of [['eventual/keys/k?quorum=one', true], ['eventual/keys/k?quorum=majority', false], ['strong/keys/k?', false]]) {
      const response = await fetch(`${cutOff}v1/keyspaces/${request}&timeout=${served ? 30 : 1}s`, {method: 'PUT', body: 'v'});
      assert.equal(response.ok, served, request);
    }
    await ui.page.goto('/');
  },

  async healed(ui) {
    await ui.open('ring');
    await serves(ui, 'Quorum all', 'all keys');
    await seesExactly(ui, 0, '#circle :is(.cut, .silent, .leaderless)');
  },

  async statusOnly(ui) {
    assert.deepEqual((await locate(ui, 'orders', 'greeting')).replicas, ['n1']);
    await ui.capture('ring-one-node');
  },

  async anonymous(ui) {
    assert.equal((await locate(ui, 'orders', 'greeting')).leader, 'n1');
  },
};
