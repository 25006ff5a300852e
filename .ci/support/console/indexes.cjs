// The steps that test indexes, in the view of a keyspace and in the key browser.

const assert = require('node:assert/strict');
const {MARKUP} = require('./page.cjs');

const LONG_ID = '12345678901234567891';

async function create(ui, rows) {
  await ui.call('PUT', 'tickets', {mode: 'strong', hash_tags: true});
  await Promise.all(rows.map(([key, value]) => ui.call('PUT', `tickets/keys/${encodeURIComponent(key)}`, Buffer.from(value))));
  await ui.call('PUT', 'tickets/indexes/by-status', {fields: ['/status', '/rank']});
  await ui.call('PUT', 'tickets/indexes/by-markup', {fields: [`/${MARKUP}`]});
}

async function openStatus(ui) {
  await ui.page.goto('/#/keyspaces?name=tickets');
  await ui.sees('#indexes tr', /^by-status.*ready/);
}

async function query(ui, conditions) {
  for (const name of ['equal', 'start', 'end', 'starts_with', 'tag']) {
    await ui.page.fill(`#conditions [name=${name}]`, conditions[name] ?? '');
  }
  await ui.press('List keys');
}

async function finds(ui, keys) {
  await ui.sees('#listing li:first-child', keys[0]);
  assert.deepEqual(await ui.page.locator('#listing li').allTextContents(), keys);
}

async function queries(ui) {
  await ui.page.click('#indexes tbody th a');
  await ui.sees('#index-fields', 'Rows sort by /status, then /rank');
  await query(ui, {equal: 'open'});
  await ui.sees('#range', '1–20');
  await ui.press('Next');
  await finds(ui, ['{bob}3', '{ann}2', '{bob}1', '{ann}0']);
  await query(ui, {equal: 'open', start: '10', end: '15', tag: 'ann'});
  await finds(ui, ['{ann}14', '{ann}12', '{ann}10']);
  await ui.page.check('[name=reverse]');
  await ui.page.reload();
  await finds(ui, ['{ann}10', '{ann}12', '{ann}14']);
  await ui.press('{ann}12');
  await ui.sees('#value pre', '"rank": 12');
  await ui.capture('index-query');
  for (const conditions of [{equal: `${JSON.stringify(MARKUP)}, ${LONG_ID}`}, {starts_with: MARKUP}]) {
    await query(ui, conditions);
    await finds(ui, [MARKUP]);
  }
}

async function mistakes(ui) {
  const cases = [
    [{equal: 'open, "12"'}, 'No rows match'],
    [{equal: 'open,'}, 'The query is not valid'],
    [{start: 'a, b'}, 'A bound is one value'],
    [{equal: '1, 2, 3'}, 'has 2 fields'],
  ];
  for (const [conditions, message] of cases) {
    await query(ui, conditions);
    await ui.sees('#keys-message', message);
  }
  await ui.page.goto('/#/keys?keyspace=tickets&index=absent');
  await ui.sees('#keys-message', 'INDEX_UNKNOWN');
  await ui.page.selectOption('#keys [name=index]', '');
  await ui.sees('#range', '1–20');
  assert.ok(await ui.page.isHidden('#conditions'));
}

/** Rewrites the node's report, because a real build of these rows ends at once. */
async function progress(ui) {
  await ui.page.route('/api/keyspaces', async route => {
    const json = await (await route.fetch()).json();
    const tickets = json.keyspaces.find(({name}) => name === 'tickets');
    const [first, second] = tickets.indexes;
    tickets.rows = 90;
    Object.assign(first, {ready: false, shards: 4, ready_shards: 1});
    Object.assign(second, {ready: false, shards: 4, ready_shards: 3, silent_shards: [2]});
    await route.fulfill({json});
  });
  await ui.page.goto('/#/keyspaces');
  await ui.sees('#keyspace-list .badge', /^building by-status$/);
  await ui.page.goto('/#/keyspaces?name=tickets');
  await ui.sees('#indexes tr', /building1 of 4 shards ready, about 30% of the rows/);
  await ui.sees('#indexes tr', /unknown3 of 4 shards ready, no report from 1 shardunknown≥ 27/);
  await ui.capture('index-progress', '#indexes');
  await ui.page.unrouteAll({behavior: 'wait'});
}

module.exports = {
  async healthy(ui) {
    await create(ui, [
      ...Array.from({length: 24}, (_, i) => [`{${i % 2 ? 'bob' : 'ann'}}${i}`, `{"status":"open","rank":${24 - i}}`]),
      [MARKUP, `{"status":${JSON.stringify(MARKUP)},"rank":${LONG_ID}}`],
      ['text', 'not JSON'],
      ['long', JSON.stringify({status: 'x'.repeat(2000), rank: 1})],
    ]);
    await openStatus(ui);
    await ui.sees('#indexes tr', /ready2511\d/);
    await ui.sees('#indexes tr', MARKUP);
    await ui.capture('indexes');
    for (const step of [queries, mistakes, progress]) {
      await step(ui);
    }
    await ui.call('DELETE', 'tickets?confirm=tickets');
    await ui.page.goto('/');
  },
};
