// The scenarios of .ci/scenarios/console, which starts a suitable cluster for each.

const assert = require('node:assert/strict');
const {execFileSync} = require('node:child_process');
const {readFileSync} = require('node:fs');
const {Page, run} = require('../support/browser.cjs');

const MARKUP = '<img src=x> & "a+b"?#%2F/../é';

const kv = (...words) => execFileSync(process.env.KV, words, {encoding: 'utf8', stdio: 'pipe'}).trim();
const kill = node => process.kill(Number(readFileSync(`${process.env.KV_HOME}/${node}/pid`)), 'SIGKILL');

async function put(path, body) {
  const response = await fetch(`${process.env.PAGE_URL}/v1/keyspaces/strong/keys/${path}`, {method: 'PUT', body});
  assert.ok(response.ok, await response.text());
}

async function paging(ui) {
  await ui.sees('#keys-message', 'This keyspace is empty');
  const keys = Array.from({length: 23}, (_, i) => `orders/${1001 + i}`);
  const order = JSON.stringify({status: 'paid', items: ['rope', 'anchor'], total: 129.5});
  await Promise.all(keys.map(key => put(`${key}?ttl=1h`, order)));
  await ui.list('strong', 'orders/');
  await ui.press('orders/1003');
  await ui.sees('#value .expiry', /\d{4}/);
  await ui.sees('#value .version', /\w/);
  await ui.capture('healthy');
  for (const [button, from, to] of [['Next', 10, 20], ['Next', 20, 23], ['Previous', 10, 20]]) {
    await ui.press(button);
    await ui.sees('#range', `${from + 1}–${to}`);
    assert.deepEqual(await ui.page.locator('#listing li').allTextContents(), keys.slice(from, to));
    assert.equal(await ui.page.isDisabled('#next'), to === keys.length);
  }
  kv('delete', 'orders/1011');
  await ui.press('orders/1011');
  await ui.sees('#value', 'deleted or has expired');
  await ui.list('strong', 'absent');
  await ui.sees('#keys-message', 'No keys start with this prefix');
}

async function unusualRows(ui) {
  const rows = [
    ['markup', encodeURIComponent(MARKUP), MARKUP, MARKUP, MARKUP],
    ['binary', 'b%FF%00%5C', 'b\\xff\\x00\\\\', Uint8Array.from({length: 256}, (_, i) => 255 - i), 'ff fe fd'],
    ['long', '%C3%A9'.repeat(2048), 'é'.repeat(2048), 'x'.repeat(1 << 20), '1.0 MiB'],
    ['empty', '?key=..', '..', '', 'Empty'],
  ];
  for (const [name, path, key, value, shown] of rows) {
    await put(path, value);
    await ui.list('strong', key);
    await ui.page.click('#listing li button');
    await ui.sees('#value :is(pre, .size)', shown);
    assert.equal(await ui.page.textContent('#value h3'), key);
    assert.equal(await ui.page.isVisible('.truncated'), name === 'long');
    const [download] = await Promise.all([ui.page.waitForEvent('download'), ui.page.click('#value a')]);
    assert.ok(readFileSync(await download.path()).equals(Buffer.from(value)), `the ${name} download differs`);
    await ui.capture(`value-${name}`, '#keys');
  }
}

async function jsonValues(ui) {
  const exact = '{"id":12345678901234567890,"2":[1.10,1e999,{}],"id":"<img src=x>\\",:[\\u00e9"}';
  const rows = [
    ['exact', exact, '{\n  "id": 12345678901234567890,\n  "2": [\n    1.10,\n    1e999,\n    {}\n  ],\n  "id": "<img src=x>\\",:[\\u00e9"\n}'],
    ['broken', '{"a":1,}', '{"a":1,}'],
    ['deep', '['.repeat(1 << 19) + ']'.repeat(1 << 19)],
    ['escapes', `["${'\\n'.repeat(500_000)}"]`],
  ];
  for (const [name, value, shown] of rows) {
    await put(`json/${name}`, value);
    await ui.list('strong', `json/${name}`);
    await ui.press(`json/${name}`);
    await ui.sees('#value h3', name);
    assert.equal(await ui.page.isVisible('.truncated'), !shown);
    if (shown) {
      assert.equal(await ui.page.textContent('#value pre'), shown);
      await ui.capture(`json-${name}`, '#keys');
    }
  }
}

async function keyspaces(ui) {
  const longName = `tenant_${'x'.repeat(57)}`;
  kv('keyspace', 'create', 'carts', '--mode', 'eventual', '--siblings', '--write-quorum', 'one');
  kv('keyspace', 'create', longName, '--hash-tags', '--history', '10m', '--default-level', 'strong');
  await ui.sees('#keyspaces tr', /^cartsEVENTUALsessionsiblings, read quorum majority, write quorum one/);
  await ui.sees('#keyspaces tr', /STRONGstronghash tags, history of 10 min/);
  await ui.sees('#keyspaces tr', /^strongSTRONGsession–[1-9]/);
  await ui.capture('keyspaces', '#keyspaces');
  // This put opens a session, which the metrics count under the label "none".
  kv('put', '-k', longName, 'k', 'v');
  await ui.sees('#traffic tbody', longName);
  assert.ok(!(await ui.page.locator('#traffic tbody th').allTextContents()).some(name => name.startsWith('none')));
  await fetch(`${process.env.PAGE_URL}/v1/keyspaces/${longName}?confirm=${longName}`, {method: 'DELETE'});
  await ui.sees('#traffic tbody', `${longName} (dropped)`);
}

async function forwarding(ui) {
  const leader = await ui.page.locator('#nodes li', {hasText: 'Leader of shard 0'}).locator('h3').textContent();
  const follower = leader === 'n2' ? 3 : 2;
  const url = new URL(process.env.PAGE_URL);
  url.port = Number(url.port) + follower - 1;
  await ui.page.goto(url.href);
  await ui.send('Put', {keyspace: 'strong'});
  await ui.sees('#picture .hop .id', `n${follower}`);
  await ui.sees('#picture .served', `${leader} (leader)`);
  await ui.capture('forwarding', '#playground');
  await ui.send('Get', {level: 'eventual'});
  assert.ok(await ui.page.isHidden('#picture .hop .id'));
  await ui.page.goto('/');
}

async function playground(ui) {
  const leader = await ui.page.locator('#nodes li', {hasText: 'Leader of shard 0'}).locator('h3').textContent();
  await ui.send('Put', {keyspace: 'strong'});
  await ui.sees('#why', `${leader} is the leader`);
  await ui.send('Get', {level: 'strong', node: leader === 'n2' ? 'n3' : 'n2'});
  await ui.sees('#outcome', 'Refused: NOT_LEADER');
  await ui.sees('#why', `Only the leader, ${leader}`);
  await ui.send('Get', {level: 'session', node: '*'});
  await ui.sees('#outcome', 'n1, n2, and n3 returned: hello');
  await ui.send('Get', {level: 'bounded', node: ''});
  await ui.sees('#outcome', /^hello$/);
  await ui.send('Get', {level: 'strong'});
  await ui.sees('#picture', `${leader} (leader)`);
  await ui.capture('playground', '#playground');
  await ui.page.fill('#row [name=key]', MARKUP);
  await ui.page.fill('#row [name=value]', MARKUP);
  await ui.send('Put', {keyspace: 'eventual', quorum: 'all', node: 'n2'});
  await ui.sees('#why', '3 of 3 replicas');
  assert.equal(kv('get', '-k', 'eventual', MARKUP), MARKUP);
  await ui.send('Get');
  await ui.sees('#outcome', MARKUP);
  await ui.send('Delete');
  await ui.send('Get');
  await ui.sees('#outcome', 'Row not found');
  assert.equal(await ui.page.locator('img').count(), 0);
}

async function failures(ui) {
  kill('n3');
  await ui.sees('#health', /Degraded.*2 of 3 nodes/);
  await ui.sees('#nodes .down', /n3.*Not responding/);
  await ui.list('strong', 'orders/');
  await ui.sees('#range', '1–10');
  await ui.sees('#keyspaces caption', '2 of 3 nodes');
  await ui.capture('node-down');
  kill('n2');
  await ui.sees('#health', 'Leader unavailable');
  await ui.press('List keys');
  await ui.sees('#keys-message', 'Could not list the keys');
  await ui.capture('no-majority');
  await ui.page.check('[name=stale]');
  await ui.sees('#range', '1–10');
  await ui.list('eventual', '');
  await ui.sees('#keys-message', 'This keyspace is empty');
  kill('n1');
  await ui.sees('#health', 'Disconnected');
}

const scenarios = {
  async cluster(ui) {
    await ui.sees('#health', /Healthy.*3 of 3 nodes/);
    for (const step of [paging, unusualRows, jsonValues, keyspaces, forwarding, playground, failures]) {
      await step(ui);
    }
  },

  async playgroundOnly(ui) {
    await ui.sees('#keys select', 'strong');
    kv('keyspace', 'create', 'orders');
    await ui.list('orders', '');
    await ui.sees('#keys-message', 'This keyspace is empty');
    await ui.send('Put', {keyspace: 'orders'});
    await ui.sees('#listing', 'greeting');
  },

  async statusOnly(ui) {
    await ui.page.waitForResponse('/api/playground');
    await ui.page.waitForResponse('/api/cluster');
    await ui.sees('#health', 'Healthy');
    assert.equal(await ui.page.locator('#keys:visible, #playground:visible').count(), 0);
  },

  async securedApiOnly(ui) {
    kv('user', 'set', 'reader', '--read', 'orders');
    await ui.page.fill('[name=token]', 'mistyped');
    await ui.press('Sign in');
    await ui.sees('#access-error', 'UNAUTHENTICATED');
    await ui.capture('sign-in');
    await ui.page.fill('[name=token]', kv('user', 'token', 'reader'));
    await ui.press('Sign in');
    await ui.list('orders', '');
    await ui.press('greeting');
    await ui.sees('#value pre', 'hello');
    assert.ok(await ui.page.isHidden('#playground'));
    await ui.press('Sign out');
    await ui.sees('#sign-in');
    assert.equal(await ui.page.locator('#listing li, #value pre').count(), 0);
  },
};

class ConsolePage extends Page {
  async list(keyspace, prefix) {
    await this.page.selectOption('#keys select', keyspace);
    await this.page.fill('[name=prefix]', prefix);
    await this.press('List keys');
  }

  /** Sends a playground request, after choosing the options in `selections`. */
  async send(verb, selections = {}) {
    for (const [name, value] of Object.entries(selections)) {
      await this.page.selectOption(`#row [name=${name}]`, value);
    }
    await this.press(verb);
    await this.sees('#playground:not([aria-busy])');
  }

  async checkLayout(name, viewport) {
    const {y, height} = await this.page.locator('#overview').boundingBox();
    assert.ok(y + height <= viewport.height, `${name}: the overview needs scrolling`);
  }
}

run(scenarios[process.argv[2]], ConsolePage);
