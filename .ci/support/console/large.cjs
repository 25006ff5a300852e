// The steps that test the views with the generated responses of a large cluster.

const assert = require('node:assert/strict');
const {largeCluster} = require('./large-cluster.cjs');
const {MARKUP} = require('./page.cjs');

async function keyspaces(ui) {
  const names = () => ui.page.locator('#keyspace-list tbody th a').allTextContents();
  await ui.open('keyspaces');
  await ui.sees('#keyspace-list', '200 keyspaces');
  await ui.sees('#keyspace-list tr', /^tenant-3STRONGunknownunknownsize unknown/);
  await ui.sees('#keyspace-list tr', /^tenant-6.*over its limit/);
  await ui.capture('large-keyspaces');
  await ui.page.locator('#keyspace-list').getByRole('button', {name: 'Size'}).press('Enter');
  assert.deepEqual([(await names())[0], (await names()).at(-1)], ['tenant-199', 'tenant-193'], 'unknown sizes come last');
  await ui.page.fill('#keyspace-list [name=filter]', 'ant-19');
  await ui.page.reload();
  await ui.sees('#keyspace-list', '11 of 200 keyspaces');
  assert.equal((await names())[0], 'tenant-199');
  await ui.page.getByRole('link', {name: 'tenant-19', exact: true}).press('Enter');
  await ui.sees('#latencies tr', /^getstrong0.7 ms4 ms/);
  await ui.capture('large-keyspace');
  await ui.page.goBack();
  await ui.sees('#keyspace-list', '11 of 200 keyspaces');
}

async function slowRequests(ui) {
  await ui.open('slow');
  await ui.sees('#slow-requests .hint', '1,000 requests');
  await ui.sees('#slow .notice', 'No report from n12: its release lacks this report.');
  await ui.sees('#threshold', '5 ms on n1; 1 s on n2 and n3');
  await ui.sees('#slow-stages tr', /^replication.*mostly for n5/);
  await ui.sees('#slow-requests tr', `by ${MARKUP}`);
  await ui.capture('large-slow');
  await ui.page.selectOption('#slow [name=stage]', 'lock wait');
  await ui.page.selectOption('#slow [name=node]', 'n4');
  await ui.sees('#slow-requests .hint', '84 requests');
  await ui.sees('#slow-stages tr', `mostly for ${MARKUP}`);
}

async function otherViews(ui) {
  const expected = [
    ['overview', '#findings li', '#timeline td'],
    ['nodes', '#members td'],
    ['operations', '#long-operations th', '#snapshots td'],
    ['settings', '#settings code'],
    ['hot', '#hot-keys a', '#contended td', '#conflicts td'],
    ['consumers', '#consumers tbody tr:first-child'],
  ];
  for (const [view, ...selectors] of expected) {
    await ui.open(view);
    for (const selector of selectors) {
      await ui.sees(selector, MARKUP);
    }
    await ui.capture(`large-${view}`);
  }
}

/** The rows are sorted by a value that changes with each poll, while one of them has the focus. */
async function focusSurvivesReordering(ui) {
  await ui.open('overview');
  await ui.page.locator('#machines').getByRole('button', {name: 'Heap'}).click();
  await ui.page.locator('#machines').getByRole('link', {name: 'n3', exact: true}).focus();
  const order = () => ui.page.locator('#machines tbody a').allTextContents();
  const before = await order();
  await ui.page.waitForFunction(text => [...document.querySelectorAll('#machines tbody a')].map(a => a.text).join() !== text, before.join());
  assert.deepEqual((await order()).sort(), before.sort());
  assert.equal(await ui.page.textContent(':focus'), 'n3');
}

module.exports = {
  async healthy(ui) {
    const real = async path => (await ui.page.request.get(path)).json();
    const routes = largeCluster(await real('/api/cluster'), (await real('/api/keyspaces')).keyspaces.find(({name}) => name === 'strong'));
    const generated = url => url.pathname in routes;
    await ui.page.route(generated, route => route.fulfill({json: routes[new URL(route.request().url()).pathname]()}));
    await ui.page.goto('/');
    for (const step of [keyspaces, slowRequests, otherViews, focusSurvivesReordering]) {
      await step(ui);
    }
    await ui.page.goto('about:blank');
    await ui.page.unroute(generated);
    await ui.page.goto('/');
  },
};
