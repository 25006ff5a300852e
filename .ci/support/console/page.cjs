// The page and the cluster commands that the console's scenarios share.

const assert = require('node:assert/strict');
const {execFileSync} = require('node:child_process');
const {readFileSync} = require('node:fs');
const {Page} = require('../browser.cjs');

const MARKUP = '<img src=x> & "a+b"?#%2F/../é';

const kv = (...words) => execFileSync(process.env.KV, words, {encoding: 'utf8', stdio: 'pipe'}).trim();
const kill = node => process.kill(Number(readFileSync(`${process.env.KV_HOME}/${node}/pid`)), 'SIGKILL');

async function put(path, body) {
  const response = await fetch(`${process.env.PAGE_URL}/v1/keyspaces/strong/keys/${path}`, {method: 'PUT', body});
  assert.ok(response.ok, await response.text());
}

/** Returns the node that leads shard 0. */
async function leaderOfShard0() {
  const {shards} = await (await fetch(`${process.env.PAGE_URL}/api/cluster`)).json();
  return shards[0].leader;
}

class ConsolePage extends Page {
  /** Follows the navigation's link to a view. */
  async open(view) {
    await this.page.click(`nav [href="#/${view}"]`);
    await this.sees(`nav [href="#/${view}"][aria-current]`);
  }

  /** Sends a request to the HTTP API as the user who signed in last. The path starts with the keyspace. */
  async call(method, path, data) {
    const headers = this.token ? {Authorization: `Bearer ${this.token}`} : {};
    const response = await this.page.request.fetch(`/v1/keyspaces/${path}`, {method, data, headers});
    assert.ok(response.ok(), await response.text());
    return response;
  }

  async signIn(token) {
    this.token = token;
    await this.sees('#sign-in:visible, #sign-in-open:visible');
    if (await this.page.isHidden('#sign-in')) {
      await this.press('Sign in');
    }
    await this.page.fill('[name=token]', token);
    await this.press('Use this token');
  }

  /** Also checks that no text has become markup, and saves each screenshot in dark colors too. */
  async capture(name, selector) {
    assert.equal(await this.page.locator('main img').count(), 0);
    await this.page.emulateMedia({colorScheme: 'dark'});
    await super.capture(`${name}-dark`, selector);
    await this.page.emulateMedia({colorScheme: 'light'});
    await super.capture(name, selector);
  }
}

module.exports = {ConsolePage, MARKUP, kill, kv, leaderOfShard0, put};
