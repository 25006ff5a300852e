// The steps that test the key browser.

const assert = require('node:assert/strict');
const {readFileSync} = require('node:fs');
const {MARKUP, kv, put} = require('./page.cjs');

const VECTORS = `${__dirname}/../../../kv-proto/src/test/resources/io/capstan/testing/tuples.jsonl`;

/** The text of each shared test vector, in order. */
const TUPLES = [
  '(ann)', '("", "")', '({acme})', '({acme}, web app, 1)', '({acme, 7}, x)', '({acme, ...})',
  String.raw`("\u0000\n !\"#$%&'+/..?=\\z{|}~é🚲")`, '(%n1, "1")', '(0, -1)', '(9007199254740991, -9007199254740991)',
  '(9007199254740992, 9007199254740993)', '(-9223372036854775808, 9223372036854775807)', '(1.0, -1.5)', '(0.0, -0.0, 5.0e-324)',
  '(-Infinity, Infinity, NaN)', '(2026-12-31T09:30:00Z)', '(1969-12-31T23:59:59.123456789Z)',
  '(+1000000000-12-31T23:59:59.999999999Z)', '(-1000000000-01-01T00:00:00Z)', '(0190f5c2-7a3b-7c4d-8e5f-0123456789ab)',
];

async function list(ui, keyspace, prefix) {
  await ui.open('keys');
  await ui.page.selectOption('#keys select', keyspace);
  await ui.page.fill('[name=prefix]', prefix);
  await ui.press('List keys');
}

async function paging(ui) {
  await list(ui, 'eventual', '');
  await ui.sees('#keys-message', 'This keyspace is empty');
  const keys = Array.from({length: 43}, (_, i) => `orders/${1001 + i}`);
  const order = JSON.stringify({status: 'paid', items: ['rope', 'anchor'], total: 129.5});
  await Promise.all(keys.map(key => put(`${key}?ttl=1h`, order)));
  await list(ui, 'strong', 'orders/');
  await ui.press('orders/1003');
  await ui.sees('#value .expiry', /\d{4}/);
  await ui.sees('#value .version', /\w/);
  await ui.capture('keys');
  for (const [button, from, to] of [['Next', 20, 40], ['Next', 40, 43], ['Previous', 20, 40]]) {
    await ui.press(button);
    await ui.sees('#range', `${from + 1}–${to}`);
    assert.deepEqual(await ui.page.locator('#listing li').allTextContents(), keys.slice(from, to));
    assert.equal(await ui.page.isDisabled('#next'), to === keys.length);
  }
  kv('delete', 'orders/1021');
  await ui.press('orders/1021');
  await ui.sees('#value', 'deleted or has expired');
  await list(ui, 'strong', 'absent');
  await ui.sees('#keys-message', 'No keys start with this prefix');
}

async function unusualRows(ui) {
  const rows = [
    ['markup', encodeURIComponent(MARKUP), MARKUP, MARKUP, MARKUP],
    ['binary', 'b%FF%00%5C', 'b\\xff\\x00\\\\', Uint8Array.from({length: 256}, (_, i) => 255 - i), 'ff fe fd'],
    ['long', '%C3%A9'.repeat(2048), 'é'.repeat(2048), 'x'.repeat(1 << 20), '1.0 MB'],
    ['empty', '?key=..', '..', '', 'Empty'],
  ];
  for (const [name, path, key, value, shown] of rows) {
    await put(path, value);
    await list(ui, 'strong', key);
    await ui.page.click('#listing li button');
    await ui.sees('#value :is(pre, .size)', shown);
    assert.equal(await ui.page.textContent('#value h3'), key);
    assert.equal(await ui.page.isVisible('.truncated'), name === 'long');
    const [download] = await Promise.all([ui.page.waitForEvent('download'), ui.page.click('#value [download]')]);
    assert.ok(readFileSync(await download.path()).equals(Buffer.from(value)), `the ${name} download differs`);
    await ui.capture(`value-${name}`, '#keys');
  }
}

async function jsonValues(ui) {
  const exact = '{"id":12345678901234567890,"2":[1.10,1e999,{}],"id":"<img src=x>\\",:[\\u00e9"}';
  const rows = [
    ['exact', exact, '{\n  "id": 12345678901234567890,\n  "2": [\n    1.10,\n    1e999,\n    {}\n  ],\n  "id": "<img src=x>\\",:[\\u00e9"\n}'],
    ['broken', '{"a":1,}', '{"a":1,}'],
    ['deep', '['.repeat(1 << 19) + ']'.repeat(1 << 19)],
    ['escapes', `["${'\\n'.repeat(500_000)}"]`],
  ];
  for (const [name, value, shown] of rows) {
    await put(`json/${name}`, value);
    await list(ui, 'strong', `json/${name}`);
    await ui.press(`json/${name}`);
    await ui.sees('#value h3', name);
    assert.equal(await ui.page.isVisible('.truncated'), !shown);
    if (shown) {
      assert.equal(await ui.page.textContent('#value pre'), shown);
      await ui.capture(`json-${name}`, '#keys');
    }
  }
}

async function tupleText(ui) {
  const stored = readFileSync(VECTORS, 'utf8').trim().split('\n').map(line => JSON.parse(line).key);
  const others = ['a b#', 'a#b', 'a#}', '%n1#', '%t#', '{a#}{b#}', '(a)', 'a\u202e#'];
  const mistyped = ['(', '()', '(a', '(a,)', '({a)', '(a, {b})', '(a) b', '(...)', '("\\x")', '(9223372036854775808)', '(2026-02-30T00:00:00Z)'];
  const result = await ui.page.evaluate(async ([keys, texts]) => {
    const {formatKey, parseKey} = await import('/console/tuple.js');
    const shown = keys.map(key => formatKey(new TextEncoder().encode(key)));
    const parse = text => {
      try {
        return new TextDecoder().decode(parseKey(text));
      } catch (failure) {
        return failure.name;
      }
    };
    return {shown, parsed: shown.map(parse), refused: texts.map(parse)};
  }, [[...stored, ...others], mistyped]);
  assert.deepEqual(result, {
    shown: [...TUPLES, ...others.slice(0, -2), '\\x28a)', '("a\\u202e")'],
    parsed: [...stored, ...others],
    refused: mistyped.map(() => 'SyntaxError'),
  });
}

async function tupleKeys(ui) {
  const listed = () => ui.page.locator('#listing li').allTextContents();
  for (const tuple of [['acme', 'web app', 10], ['acme', 'web app', 9], ['acme', MARKUP], ['acme', 'web apps', 1]]) {
    await put(`-?key_tuple=${encodeURIComponent(JSON.stringify(tuple))}`, 'open');
  }
  await list(ui, 'strong', '(acme)');
  await ui.press(`(acme, ${JSON.stringify(MARKUP)})`);
  await ui.sees('#value .raw', 'acme#<img%20src=x>');
  await ui.capture('tuples');
  await list(ui, 'strong', '(acme, web app)');
  await ui.sees('#range', /1–2$/);
  await ui.page.reload();
  await ui.sees('#range', /1–2$/);
  assert.deepEqual(await listed(), ['(acme, web app, 9)', '(acme, web app, 10)']);
  await ui.page.check('[name=raw]');
  assert.deepEqual(await listed(), ['acme#web%20app#%n0000000000000000009#', 'acme#web%20app#%n0000000000000000010#']);
  await ui.page.uncheck('[name=raw]');
  await list(ui, 'strong', '(acme');
  await ui.sees('#keys-message', 'The prefix is not valid');
  await ui.page.goBack();
  await ui.press('(acme, web app, 9)');
  await ui.page.click('#value .locate');
  await ui.sees('#selection h3', 'in shard 0');
  assert.equal(await ui.page.inputValue('#finder [name=key]'), '(acme, web app, 9)');
  await ui.page.goto(`/#/keys?keyspace=${encodeURIComponent(MARKUP)}`);
  await ui.sees('#keys-message', `${MARKUP} does not exist`);
  await ui.capture('keys-absent');
}

module.exports = {
  async healthy(ui) {
    for (const step of [paging, unusualRows, jsonValues, tupleText, tupleKeys]) {
      await step(ui);
    }
  },

  async nodeDown(ui) {
    await list(ui, 'strong', 'orders/');
    await ui.sees('#range', '1–20');
  },

  async minority(ui) {
    await list(ui, 'strong', 'orders/');
    await ui.sees('#keys-message', 'Could not list the keys');
    await ui.capture('no-majority');
    await ui.page.check('[name=stale]');
    await ui.sees('#range', '1–20');
    await list(ui, 'eventual', '');
    await ui.sees('#keys-message', 'This keyspace is empty');
  },

  async playgroundOnly(ui) {
    await list(ui, 'orders', 'greeting');
    await ui.sees('#keys-message', 'No keys start with this prefix');
    await ui.open('playground');
    await ui.page.selectOption('#row [name=keyspace]', 'orders');
    await ui.press('Put');
    await ui.sees('#outcome', 'Stored');
    await ui.open('keys');
    await ui.sees('#listing', 'greeting');
  },

  async reader(ui) {
    await list(ui, 'orders', '');
    await ui.press('greeting');
    await ui.sees('#value pre', 'hello');
    await ui.page.goto('/#/keys?keyspace=strong');
    await ui.sees('#keys-message', /may not read it|PERMISSION_DENIED/);
    assert.equal(await ui.page.locator('#listing li, #value pre').count(), 0);
    assert.ok(await ui.page.isHidden('nav [href="#/playground"]'));
  },

  async anonymous(ui) {
    await ui.open('keys');
    await ui.sees('#sign-in');
    assert.equal(await ui.page.locator('#listing li, #value pre').count(), 0);
  },
};
