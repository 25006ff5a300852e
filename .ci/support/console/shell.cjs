// The steps that test navigation, the keyboard and the states of the connection.

const assert = require('node:assert/strict');

/** Waits for two polls, so that the first has been shown. */
async function polls(ui) {
  await ui.page.waitForResponse('/api/cluster');
  await ui.page.waitForResponse('/api/cluster');
}

async function addresses(ui) {
  await ui.open('nodes');
  await ui.open('keyspaces');
  await ui.page.goBack();
  await ui.sees('#title', 'Nodes and shards');
  assert.match(await ui.page.title(), /Nodes and shards – /);
  await ui.page.goto('/#/absent');
  await ui.sees('#unavailable', 'no view at this address');
  await ui.page.goto('/#shards');
  await ui.sees('#shards tr', /^shard 0n\d/);
}

async function keyboard(ui) {
  await ui.page.goto('/console#/keyspaces');
  await ui.sees('#keyspace-list tbody', 'eventual');
  const paths = new Set();
  const record = request => paths.add(new URL(request.url()).pathname);
  ui.page.on('request', record);
  await ui.page.keyboard.press('Tab');
  await ui.sees('#skip:focus');
  for (const key of ['Enter', 'Tab', 'Tab']) {
    await ui.page.keyboard.press(key);
  }
  await ui.page.keyboard.type('even');
  await ui.page.waitForResponse('/api/keyspaces');
  await polls(ui);
  ui.page.off('request', record);
  assert.equal(await ui.page.inputValue(':focus'), 'even');
  assert.equal(await ui.page.$eval(':focus', element => getComputedStyle(element).outlineStyle), 'solid');
  assert.deepEqual(await ui.page.locator('#keyspace-list tbody a').allTextContents(), ['eventual']);
  assert.deepEqual([...paths].filter(path => path.startsWith('/api')).sort(), ['/api/cluster', '/api/keyspaces', '/api/playground']);
}

/** Selects the table of nodes, whose uptimes would change. */
async function selection(ui) {
  await ui.open('nodes');
  await ui.sees('#members tbody', 'n3');
  await ui.page.locator('#members tbody').selectText();
  const selected = () => ui.page.evaluate(() => String(getSelection()));
  const before = await selected();
  await ui.sees('#summary', 'Paused');
  await polls(ui);
  assert.equal(await selected(), before);
  await ui.page.click('#title');
  await ui.sees('#summary', 'As seen by n1');
}

module.exports = {
  async healthy(ui) {
    // A busy machine may raise a warning.
    await ui.sees('#health[title^="3 of 3 nodes ready"]', /Healthy|Degraded/);
    for (const step of [addresses, keyboard, selection]) {
      await step(ui);
    }
  },

  async nodeDown(ui) {
    await ui.sees('#health.bad', 'Degraded');
    await ui.sees('#connection', 'no response from n3');
  },

  async minority(ui) {
    await ui.sees('#health', 'No majority in reach');
    await ui.sees('#connection', 'minority side');
  },

  async statusOnly(ui) {
    await ui.page.goto('/#/keys');
    await ui.sees('#unavailable', 'http-api=true');
    assert.equal(await ui.page.locator('nav a:visible', {hasText: /^(Keys|Playground)$/}).count(), 0);
  },
};
