// A customer's visit to examples/shop, during which two of the three nodes stop and return, and
// the commands of its README undo an accidental delete.

const assert = require('node:assert/strict');
const {execFileSync} = require('node:child_process');
const {readFileSync} = require('node:fs');
const {run} = require('../support/browser.cjs');

const {KV, KV_HOME} = process.env;

/** Returns the blocks of commands in a section of the README. */
const readme = heading => readFileSync(`${__dirname}/../../examples/shop/README.md`, 'utf8')
  .split('\n## ').find(section => section.startsWith(heading)).match(/(^ {4}.*\n)+/gm);

/** Runs commands at the pace of a user, because the README notes the time to the second. */
const type = commands => execFileSync('sh',
  ['-ec', commands.replaceAll('./kv', '"$KV"').replace(/before=.*/, 'sleep 2; $&; sleep 1')], {stdio: 'inherit'});

run(async shop => {
  const {page} = shop;
  const logIn = async name => {
    await page.fill('#name', name);
    await shop.press('Log in');
    await shop.sees('#customer', name);
  };

  await shop.sees('#products-receipt', 'EVENTUAL');
  await shop.sees('#stock-receipt', 'STRONG');
  await shop.sees('#live-receipt', 'live');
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
  await shop.sees('#live', "3 × Ship's bell");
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

  // The order is placed, but the page does not learn that.
  const checkOutUnconfirmed = async () => {
    await page.route('**/api/orders/*', async route => {
      await route.fetch();
      await route.fulfill({status: 504, json: {detail: 'The response was lost.'}});
    }, {times: 1});
    await shop.press('Check out €4.20');
    await shop.sees('#message', 'The response was lost');
  };
  await shop.press('Add Shackle');
  await checkOutUnconfirmed();
  await shop.press('Add Shackle');
  await shop.press('Check out €8.40');
  await shop.sees('#message', 'You ordered 1 × Shackle');
  await shop.sees('#cart', '1 × Shackle');
  await checkOutUnconfirmed();
  await shop.press('Remove Shackle');
  await shop.press('Add Anchor');
  await shop.press('Check out €129.00');
  await shop.sees('#message', 'You ordered 1 × Anchor');
  await shop.sees('#products small', '498 in stock');

  const buy = async (product, price) => {
    await shop.press(`Add ${product}`);
    await shop.press(`Check out ${price}`);
    await shop.sees('#message', `You ordered 1 × ${product}`);
    await shop.sees('#live li:first-child', product);
  };
  const [archive, accident, undo] = readme('Undo an accidental delete');
  assert.equal(undo.trim().split('\n').length, 3);
  type(archive);
  await buy('Storm lantern', '€32.00');
  const restarted = page.waitForResponse(async response => response.url().endsWith('/live-orders')
    && !await response.request().headerValue('last-event-id'), {timeout: 300_000});
  type(`${accident} left=$(./kv scan -k shop-orders --level strong); test -z "$left"\n${undo}`);
  await restarted;
  await shop.sees('#live-receipt', 'live');
  await buy('Compass', '€59.00');
  await shop.sees('#orders', 'Storm lantern');
  await shop.sees('#products small', /^39 in stock/);
  assert.equal(await page.locator('#orders li').count(), 7);

  await shop.press('Log out');
  await logIn('<i>Ann</i> {#%}');
  assert.equal(await page.locator('#orders li').count(), 0);

  await shop.press('Log out');
  await logIn('warehouse');
  await shop.sees('#warehouse li:first-child', "3 × Ship's bell");
  await page.locator('#warehouse button').first().click();
  await shop.sees('#warehouse li:first-child', '1 × Compass');
  await page.selectOption('#status', 'SHIPPED');
  await shop.sees('#warehouse li:first-child', "3 × Ship's bell");
});
