// The browser of .ci/scenarios/console, and the actions and assertions that its scenarios share.

const assert = require('node:assert/strict');
const {chromium} = require('playwright-core');

const {CHROMIUM, CONSOLE_URL, SCREENSHOTS} = process.env;
const VIEWPORTS = [{width: 390, height: 660}, {width: 1280, height: 800}];

class ConsolePage {
  constructor(page) {
    this.page = page;
  }

  /** Waits until a visible element contains the text or matches the pattern. */
  sees(selector, hasText) {
    return this.page.locator(selector, {hasText}).first().waitFor();
  }

  press(name) {
    return this.page.getByRole('button', {name, exact: true}).click();
  }

  async list(keyspace, prefix) {
    await this.page.selectOption('#keys select', keyspace);
    await this.page.fill('[name=prefix]', prefix);
    await this.press('List keys');
  }

  /** Sends a playground request, after choosing the options in `selections`. */
  async send(verb, selections = {}) {
    for (const [name, value] of Object.entries(selections)) {
      await this.page.selectOption(`#row [name=${name}]`, value);
    }
    await this.press(verb);
    await this.sees('#playground:not([aria-busy])');
  }

  /** Checks at each width that the overview needs no scrolling and nothing overflows sideways. */
  async capture(name, selector) {
    for (const viewport of VIEWPORTS) {
      await this.page.setViewportSize(viewport);
      await this.page.evaluate(() => scrollTo(0, 0));
      const {y, height} = await this.page.locator('#overview').boundingBox();
      assert.ok(y + height <= viewport.height, `${name}: the overview needs scrolling`);
      assert.equal(await this.page.evaluate(() => document.documentElement.scrollWidth), viewport.width);
      const subject = selector ? this.page.locator(selector) : this.page;
      await subject.screenshot({path: `${SCREENSHOTS}/${name}-${viewport.width}.png`});
    }
  }
}

/** Runs a scenario, which also fails on an uncaught exception or a Content-Security-Policy violation. */
exports.run = async scenario => {
  const browser = await chromium.launch({
    executablePath: CHROMIUM,
    args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update',
      '--disable-sync', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
  });
  // The browser does not know the CA that kv up --secure generates.
  const page = await browser.newPage({baseURL: CONSOLE_URL, ignoreHTTPSErrors: true});
  const errors = [];
  page.on('pageerror', error => errors.push(error.stack));
  page.on('console', message => /Content.Security.Policy/.test(message.text()) && errors.push(message.text()));
  page.setDefaultTimeout(60_000);
  try {
    await page.goto('/');
    await scenario(new ConsolePage(page));
    assert.deepEqual(errors, []);
  } catch (failure) {
    console.error(await page.innerText('main'), errors);
    throw failure;
  } finally {
    await browser.close();
  }
};
