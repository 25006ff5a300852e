// The steps that test the ring, the key browser and the playground.

const assert = require('node:assert/strict');
const {readFileSync} = require('node:fs');
const {MARKUP, kv, leaderOfShard0, put} = require('./page.cjs');

async function list(ui, keyspace, prefix) {
  await ui.open('keys');
  await ui.page.selectOption('#keys select', keyspace);
  await ui.page.fill('[name=prefix]', prefix);
  await ui.press('List keys');
}

/** Sends a playground request, after choosing the options in `selections`. */
async function send(ui, verb, selections = {}) {
  await ui.open('playground');
  for (const [name, value] of Object.entries(selections)) {
    await ui.page.selectOption(`#row [name=${name}]`, value);
  }
  await ui.press(verb);
  await ui.sees('#playground:not([aria-busy])');
}

async function paging(ui) {
  await ui.open('keys');
  await ui.sees('#keys-message', 'This keyspace is empty');
  const keys = Array.from({length: 23}, (_, i) => `orders/${1001 + i}`);
  const order = JSON.stringify({status: 'paid', items: ['rope', 'anchor'], total: 129.5});
  await Promise.all(keys.map(key => put(`${key}?ttl=1h`, order)));
  await list(ui, 'strong', 'orders/');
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
  await list(ui, 'strong', 'absent');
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
    await list(ui, 'strong', key);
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
    await list(ui, 'strong', `json/${name}`);
    await ui.press(`json/${name}`);
    await ui.sees('#value h3', name);
    assert.equal(await ui.page.isVisible('.truncated'), !shown);
    if (shown) {
      assert.equal(await ui.page.textContent('#value pre'), shown);
      await ui.capture(`json-${name}`, '#keys');
    }
  }
}

async function forwarding(ui) {
  const leader = await leaderOfShard0();
  const follower = leader === 'n2' ? 3 : 2;
  const url = new URL(process.env.PAGE_URL);
  url.port = Number(url.port) + follower - 1;
  await ui.page.goto(url.href);
  await send(ui, 'Put', {keyspace: 'strong'});
  await ui.sees('#picture .hop .id', `n${follower}`);
  await ui.sees('#picture .served', `${leader} (leader)`);
  await ui.capture('forwarding', '#playground');
  await send(ui, 'Get', {level: 'eventual'});
  assert.ok(await ui.page.isHidden('#picture .hop .id'));
  await ui.page.goto('/');
}

async function playground(ui) {
  const leader = await leaderOfShard0();
  await send(ui, 'Put', {keyspace: 'strong'});
  await ui.sees('#why', `${leader} is the leader`);
  await send(ui, 'Get', {level: 'strong', node: leader === 'n2' ? 'n3' : 'n2'});
  await ui.sees('#outcome', 'Refused: NOT_LEADER');
  await ui.sees('#why', `Only the leader, ${leader}`);
  await send(ui, 'Get', {level: 'session', node: '*'});
  await ui.sees('#outcome', 'n1, n2, and n3 returned: hello');
  await send(ui, 'Get', {level: 'bounded', node: ''});
  await ui.sees('#outcome', /^hello$/);
  await send(ui, 'Get', {level: 'strong'});
  await ui.sees('#picture', `${leader} (leader)`);
  await ui.capture('playground', '#playground');
  await ui.page.fill('#row [name=key]', MARKUP);
  await ui.page.fill('#row [name=value]', MARKUP);
  await send(ui, 'Put', {keyspace: 'eventual', quorum: 'all', node: 'n2'});
  await ui.sees('#why', '3 of 3 replicas');
  assert.equal(kv('get', '-k', 'eventual', MARKUP), MARKUP);
  await send(ui, 'Get');
  await ui.sees('#outcome', MARKUP);
  await send(ui, 'Delete');
  await send(ui, 'Get');
  await ui.sees('#outcome', 'Row not found');
  assert.equal(await ui.page.locator('main img').count(), 0);
}

module.exports = {
  async healthy(ui) {
    for (const step of [paging, unusualRows, jsonValues, forwarding, playground]) {
      await step(ui);
    }
  },

  async nodeDown(ui) {
    await list(ui, 'strong', 'orders/');
    await ui.sees('#range', '1–10');
  },

  async minority(ui) {
    await list(ui, 'strong', 'orders/');
    await ui.sees('#keys-message', 'Could not list the keys');
    await ui.capture('no-majority');
    await ui.page.check('[name=stale]');
    await ui.sees('#range', '1–10');
    await list(ui, 'eventual', '');
    await ui.sees('#keys-message', 'This keyspace is empty');
  },

  async playgroundOnly(ui) {
    await list(ui, 'orders', '');
    await ui.sees('#keys-message', 'This keyspace is empty');
    await send(ui, 'Put', {keyspace: 'orders'});
    await ui.open('keys');
    await ui.sees('#listing', 'greeting');
  },

  async reader(ui) {
    await list(ui, 'orders', '');
    await ui.press('greeting');
    await ui.sees('#value pre', 'hello');
    assert.ok(await ui.page.isHidden('nav [href="#/playground"]'));
  },

  async anonymous(ui) {
    await ui.open('keys');
    await ui.sees('#sign-in');
    assert.equal(await ui.page.locator('#listing li, #value pre').count(), 0);
  },
};
