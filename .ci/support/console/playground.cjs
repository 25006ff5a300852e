// The steps that test the playground.

const assert = require('node:assert/strict');
const {MARKUP, kv, leaderOfShard0} = require('./page.cjs');

/** Sends a playground request, after choosing the options in `selections`. */
async function send(ui, verb, selections = {}) {
  await ui.open('playground');
  for (const [name, value] of Object.entries(selections)) {
    await ui.page.selectOption(`#row [name=${name}]`, value);
  }
  await ui.press(verb);
  await ui.sees('#playground:not([aria-busy])');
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
  await ui.sees('#request-stages h3', `s on ${leader}`);
  await ui.sees('#request-stages li', /^(log sync|replication).*\d m?s$/);
  await send(ui, 'Get', {level: 'strong', node: leader === 'n2' ? 'n3' : 'n2'});
  await ui.sees('#outcome', 'Refused: NOT_LEADER');
  assert.ok(await ui.page.isHidden('#request-stages'));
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

async function tuples(ui) {
  await ui.page.fill('#row [name=key]', '(ann, 7');
  assert.match(await ui.page.$eval('#row [name=key]', input => input.validationMessage), /Write a tuple as/);
  await ui.page.fill('#row [name=key]', '(ann, 7)');
  await send(ui, 'Put', {keyspace: 'strong', node: ''});
  assert.equal(kv('get', 'ann#%n0000000000000000007#'), MARKUP);
  await ui.page.click('#answer a');
  await ui.sees('#selection h3', 'in shard 0');
}

/** Stands in for the link controller, which only kv demo --console has. */
async function links(ui) {
  const state = {cut: [], paused: []};
  const features = await (await fetch(`${process.env.PAGE_URL}/api/playground`)).json();
  await ui.page.route('/api/playground', route => route.fulfill({json: {...features, links: true}}));
  await ui.page.route('/api/playground/links', route => {
    const {action, node} = route.request().postDataJSON() ?? {};
    Object.assign(state, {cut: {cut: [node]}, heal: {cut: []}, pause: {paused: [node]}}[action]);
    return route.fulfill({json: state});
  });
  await ui.open('playground');
  await ui.press('Isolate n3');
  await ui.sees('#situation', 'n3 is isolated');
  await ui.press('Pause n2');
  await ui.sees('#links li', /n2paused.*Resume/);
  await ui.capture('playground-links', '#playground');
  await ui.press('Heal all links');
  await ui.sees('#links li', /n3connected/);
  await ui.page.unroute('/api/playground');
  await ui.page.reload();
  await ui.page.unroute('/api/playground/links');
}

module.exports = {
  async healthy(ui) {
    for (const step of [forwarding, playground, tuples, links]) {
      await step(ui);
    }
  },
};
