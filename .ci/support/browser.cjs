// The browser of the console's and the shop's scenarios, and the actions and assertions that they share.

const assert = require('node:assert/strict');
const {chromium} = require('playwright-core');

const {CHROMIUM, PAGE_URL, SCREENSHOTS} = process.env;
const VIEWPORTS = [{width: 390, height: 660}, {width: 1280, height: 800}];

class Page {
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

  /** Lets a subclass check its page at each width. */
  async checkLayout(name, viewport) {}

  /** Checks at each width that nothing overflows sideways, and saves a screenshot. */
  async capture(name, selector) {
    for (const viewport of VIEWPORTS) {
      await this.page.setViewportSize(viewport);
      await this.page.evaluate(() => scrollTo(0, 0));
      await this.checkLayout(name, viewport);
      assert.equal(await this.page.evaluate(() => document.documentElement.scrollWidth), viewport.width);
      const subject = selector ? this.page.locator(selector) : this.page;
      await subject.screenshot({path: `${SCREENSHOTS}/${name}-${viewport.width}.png`});
    }
  }
}

exports.Page = Page;

/** Runs a scenario, which also fails on an uncaught exception or a Content-Security-Policy violation. */
exports.run = async (scenario, PageType = Page) => {
  const browser = await chromium.launch({
    executablePath: CHROMIUM,
    args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update',
      '--disable-sync', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
  });
  // The browser does not know the CA that kv up --secure generates.
  const page = await browser.newPage({baseURL: PAGE_URL, ignoreHTTPSErrors: true});
  const errors = [];
  page.on('pageerror', error => errors.push(error.stack));
  page.on('console', message => /Content.Security.Policy/.test(message.text()) && errors.push(message.text()));
  page.setDefaultTimeout(60_000);
  try {
    await page.goto('/');
    await scenario(new PageType(page));
    assert.deepEqual(errors, []);
  } catch (failure) {
    console.error(await page.innerText('main'), errors);
    throw failure;
  } finally {
    await browser.close();
  }
};
