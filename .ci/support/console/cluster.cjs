// The steps that test the overview, the nodes, the keyspaces, the consumers and the operations.

const assert = require('node:assert/strict');
const {MARKUP, kv} = require('./page.cjs');

const LONG_NAME = `tenant_${'x'.repeat(57)}`;

async function keyspaces(ui) {
  kv('keyspace', 'create', 'baskets', '--mode', 'eventual', '--siblings', '--write-quorum', 'one');
  kv('keyspace', 'create', LONG_NAME, '--hash-tags', '--history', '10m', '--default-level', 'strong');
  await ui.call('PUT', 'mail', {mode: 'strong', feed_millis: 3_600_000});
  kv('keyspace', 'alter', 'mail', '--max-bytes', '1MiB');
  await ui.call('PUT', 'mail/keys/k', 'x'.repeat((1 << 19) - 1));
  await ui.call('GET', 'mail/keys/k?level=strong');
  await ui.open('keyspaces');
  await ui.sees('#keyspace-list tr', /^basketssiblings, read quorum majority, write quorum oneEVENTUAL/);
  await ui.sees('#keyspace-list tr', /default level strong, hash tags, history of 10 minSTRONG/);
  await ui.sees('#keyspace-list tr', /^mail.*STRONG1524.3 kBsize 50%/);
  await ui.capture('keyspaces');
  await ui.call('GET', 'mail/keys/k?level=strong');
  await ui.page.getByRole('link', {name: 'mail', exact: true}).click();
  await ui.sees('#latencies tr', /^getstrong\d/);
  await ui.capture('keyspace');
}

async function consumers(ui) {
  const poll = () => ui.call('POST', 'mail/consumers/sender/poll', {instance: '1'.padStart(32, '0'), limit: 1, instance_timeout: '1h'});
  await poll();
  await ui.call('PUT', `mail/keys/?key=${encodeURIComponent(MARKUP)}`, 'v');
  let position;
  while (!position) {
    ({position} = await (await poll()).json());
  }
  await ui.call('POST', 'mail/consumers/sender/failure', {position, error: MARKUP});
  await ui.open('consumers');
  await ui.sees('#consumers tr', /^sendermailfailing1\d+ m?s/);
  await ui.sees('#consumers a.key', MARKUP);
  await ui.capture('consumers');
}

async function overview(ui) {
  await ui.open('overview');
  await ui.sees('#charts .legend', 'mail');
  await ui.sees('#machines tr', /^n3Ready.*\d+%.*[MG]B/);
  await ui.sees('#timeline tr', 'election');
  assert.equal(await ui.page.locator('#charts canvas').count(), 6);
  assert.equal(await ui.page.locator('#charts .name', {hasText: /^none$/}).count(), 0);
  await ui.capture('overview');
  await ui.page.selectOption('#overview [name=by]', 'node');
  await ui.sees('.chart:first-child .legend', 'n1');
}

module.exports = {
  async healthy(ui) {
    for (const step of [keyspaces, consumers, overview]) {
      await step(ui);
    }
    await ui.call('DELETE', `${LONG_NAME}?confirm=${LONG_NAME}`);
  },

  async nodeDown(ui) {
    await ui.open('overview');
    await ui.sees('#findings li', /^criticalNode n3 is not responding\..*Start it/);
    await ui.sees('#timeline tr', /failure.*n3/);
    await ui.capture('overview-node-down');
    await ui.open('nodes');
    await ui.sees('#members tr.bad', /^n3Not responding/);
    await ui.sees('#round-trips', 'no reply');
    await ui.capture('nodes');
    await ui.open('keyspaces');
    await ui.sees('#keyspace-scope', '2 of 3 nodes');
  },

  async minority(ui) {
    await ui.open('overview');
    await ui.sees('#machines tr', /^n2Not responding/);
    await ui.capture('overview-minority');
  },

  async administrator(ui) {
    await Promise.all(['a', 'b'].map(key => ui.call('PUT', `strong/keys/${key}`, 'v')));
    await ui.call('GET', 'strong/keys?snapshot=5m&limit=1');
    await ui.open('operations');
    await ui.sees('#snapshots tr', 'strongoperator');
    await ui.capture('operations');
  },

  async reader(ui) {
    await ui.open('operations');
    await ui.sees('#snapshots', 'You need the admin role');
  },

  async anonymous(ui) {
    await ui.open('keyspaces');
    await ui.sees('#keyspace-list tr', 'orders');
    await ui.open('operations');
    await ui.sees('#snapshots', 'Sign in to see snapshots');
  },
};
