// The steps that test navigation, the keyboard, signing in and the states of the connection.

const assert = require('node:assert/strict');

module.exports = {
  async healthy(ui) {
    await ui.sees('#health', 'Healthy');
    await ui.open('ring');
    await ui.open('keyspaces');
    await ui.page.goBack();
    await ui.sees('#title', 'Ring');
    assert.match(await ui.page.title(), /^Ring – /);
  },

  async nodeDown(ui) {
    await ui.sees('#health', 'Degraded');
    await ui.sees('#connection', 'no response from n3');
  },

  async minority(ui) {
    await ui.sees('#connection', 'minority side');
  },

  async statusOnly(ui) {
    await ui.sees('#health', 'Healthy');
    assert.equal(await ui.page.locator('nav a:visible', {hasText: /^(Keys|Playground)$/}).count(), 0);
  },
};
