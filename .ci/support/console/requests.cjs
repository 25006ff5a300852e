// The steps that test slow requests, hot keys, conflicts and settings, and who may see them.

const assert = require('node:assert/strict');
const {MARKUP, kv} = require('./page.cjs');

const keyPath = (keyspace, key) => `${keyspace}/keys/?key=${encodeURIComponent(key)}`;

/** Repeats an action until the page shows the text. */
async function until(ui, selector, text, action) {
  let waiting = true;
  const seen = ui.sees(selector, text).finally(() => {
    waiting = false;
  });
  const repeat = async () => {
    while (waiting) {
      await action();
    }
  };
  await Promise.all([seen, repeat()]);
}

async function hides(ui, ...texts) {
  const page = await ui.page.textContent('main');
  assert.deepEqual(texts.filter(text => page.includes(text)), []);
}

module.exports = {
  async healthy(ui) {
    kv('keyspace', 'create', 'notes', '--mode', 'eventual', '--conflict-journal', '100');
    await ui.call('PUT', keyPath('notes', MARKUP), MARKUP);
    await ui.call('PUT', keyPath('notes', MARKUP), 'the winner');
    await ui.open('hot');
    await until(ui, '#hot-keys a', MARKUP, () => Promise.all(Array.from({length: 8}, () => ui.call('GET', keyPath('notes', MARKUP)))));
    await ui.sees('#conflicts tr', /<img src=x>.*<img src=x>.*the winner/);
    await ui.capture('hot');
  },

  async minority(ui) {
    await ui.open('slow');
    await ui.sees('#threshold', 'The threshold for slow requests is 1 s.');
  },

  async statusOnly(ui) {
    await ui.open('settings');
    await ui.sees('#settings', 'This port shows no settings');
  },

  async administrator(ui) {
    kv('admin', 'setting', 'log-slow-requests=1ms', '--for', '10m');
    await ui.open('settings');
    await ui.sees('#settings tr', /^log-slow-requests1ms.*n1 returns to 1s.*overridden/);
    await ui.capture('settings');
    await ui.open('slow');
    await ui.sees('#threshold', 'is 1 ms');
    const value = 'x'.repeat(1 << 18);
    await until(ui, '#slow-requests a', 'not-for-readers', () => ui.call('PUT', keyPath('strong', 'not-for-readers'), value));
    await ui.page.selectOption('#slow [name=operation]', 'put');
    await until(ui, '#slow-requests tr', /put in orders.* by operator<img src=x>/, () => ui.call('PUT', keyPath('orders', MARKUP), value));
    await ui.capture('slow');
  },

  async reader(ui) {
    await ui.open('slow');
    await ui.sees('#slow-requests a', MARKUP);
    await ui.page.selectOption('#slow [name=keyspace]', 'strong');
    await ui.sees('#slow-requests tr', 'put in strong');
    await hides(ui, 'not-for-readers', 'operator');
    await ui.open('settings');
    await ui.sees('#settings', 'You need the admin role');
  },

  async anonymous(ui) {
    await ui.open('slow');
    await ui.sees('#slow-requests', 'Sign in to see keys or users');
    await ui.sees('#slow-requests tr', 'in orders');
    await hides(ui, MARKUP, 'not-for-readers', 'operator');
    await ui.capture('slow-anonymous');
  },
};
