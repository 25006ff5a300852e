// A customer's visit to examples/shop, during which two of the three nodes stop and return.

const assert = require('node:assert/strict');
const {execFileSync} = require('node:child_process');
const {readFileSync} = require('node:fs');
const {run} = require('../support/browser.cjs');

const {KV, KV_HOME} = process.env;

run(async shop => {
  const {page} = shop;
  const logIn = async name => {
    await page.fill('#name', name);
    await shop.press('Log in');
    await shop.sees('#customer', name);
  };

  await shop.sees('#products-receipt', 'EVENTUAL');
  await shop.sees('#stock-receipt', 'STRONG');
  for (let i = 0; i < 4; i++) await shop.press("Add Ship's bell");
  await shop.press('Check out €338.00');
  await shop.sees('#message', 'Please log in');
  await logIn('Ann');
  await shop.press('Check out €338.00');
  await shop.sees('#message', '3 left in stock');
  await shop.press("Remove Ship's bell");
  await page.getByRole('button', {name: 'Check out €253.50'}).dblclick();
  await shop.sees('#message', 'Thank you');
  await shop.sees('#orders', "3 × Ship's bell");
  await shop.sees('#orders-receipt', 'SESSION');
  await shop.sees('#products small', /^0 in stock/);
  await shop.press('Add Mooring rope');
  await shop.sees('#cart', '1 × Mooring rope');
  await shop.capture('shop');

  for (const node of ['n1', 'n2']) process.kill(Number(readFileSync(`${KV_HOME}/${node}/pid`, 'utf8')), 'SIGKILL');
  await page.reload();
  await shop.press('Add Compass');
  await shop.sees('#stock-receipt', 'unavailable');
  await shop.press('Check out €83.90');
  await shop.sees('#message', 'We cannot do that right now');
  await shop.capture('outage');

  execFileSync(KV, ['up']);
  await shop.press('Check out €83.90');
  await shop.sees('#orders', '1 × Compass');
  assert.equal(await page.locator('#orders li').count(), 2);

  await shop.press('Log out');
  await logIn('<i>Ann</i> {#%}');
  assert.equal(await page.locator('#orders li').count(), 0);
});
