// Pure conversions between stored keys and the text that people read and type. A tuple key is written
// (acme, web app, 1), with its hash tag in braces: ({acme}, web app, 1). Other keys are written as by escapeBytes.

import {decode, escapeBytes, unescapeBytes, utf8} from './bytes.js';

const SIGN = 1n << 63n;
const YEAR_0 = -62167219200n;
const YEAR_10000 = 253402300800n;

/** The seconds in 400 years, after which the calendar repeats. */
const CYCLE = 146097n * 86400n;

/** Stands for the rest of a hash tag that a prefix leaves open. */
const OPEN = '...';

/** The component types other than text: how each is written, and its conversions to and from the stored form. */
const TYPES = [
  {marker: '%n', name: 'a 64-bit integer', written: /^(0|-?[1-9]\d*)$/, store: text => storeInteger(BigInt(text)), load: loadInteger},
  {marker: '%r', name: 'a number', written: /^(NaN|-?(Infinity|\d+\.\d+([eE][-+]?\d+)?))$/, store: storeDouble, load: loadDouble},
  {marker: '%t', name: 'a time', written: /^([-+]?\d{4,10})(-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z$/, store: storeTime, load: loadTime},
  {marker: '%u', name: 'a UUID', written: /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i, store: text => text.toLowerCase(), load: text => text},
];

const COMPONENT = /\s*(?:(\{)\s*)?("(?:[^"\\]|\\.)*"|[^\s",{}()]+(?:\s+[^\s",{}()]+)*)\s*(?:(\})\s*)?(,|\)$)/y;
const NEEDS_QUOTES = /^$|^\s|\s$|[",{}()\\\p{C}\p{Zl}\p{Zp}]/u;

/** Returns a key as one line of text that parseKey reverses: a tuple if it is one, and otherwise the raw form. */
export function formatKey(bytes) {
  return formatTuple(bytes) ?? formatRaw(bytes);
}

/** Returns a key's stored bytes as text that parseKey reverses. */
export function formatRaw(bytes) {
  return escapeBytes(bytes).replace(/^\(/, '\\x28');
}

/** Returns a key as a tuple, or null if it is not exactly the encoding of one. */
export function formatTuple(bytes) {
  const stored = decode(bytes);
  if (!stored || !/#\}?$/.test(stored)) {
    return null;
  }
  try {
    const parts = stored.split('#').slice(0, -1).map(part => loadComponent(part.replace(/^[{}]/, '')));
    if (stored.startsWith('{')) {
      const close = stored.indexOf('}');
      const last = close < 0 ? parts.push(OPEN) - 1 : stored.slice(0, close).split('#').length - 2;
      parts[last] += '}';
      parts[0] = `{${parts[0]}`;
    }
    const text = `(${parts.join(', ')})`;
    return storeTuple(text) === stored ? text : null;
  } catch {
    return null;
  }
}

/** Returns the bytes of a typed key or prefix. Throws a SyntaxError, whose message is meant for the user. */
export function parseKey(text) {
  return text.startsWith('(') ? utf8(storeTuple(text.trimEnd())) : unescapeBytes(text);
}

function storeTuple(text) {
  let stored = '';
  let inTag = false;
  for (let at = 1; at < text.length || stored === ''; at = COMPONENT.lastIndex) {
    COMPONENT.lastIndex = at;
    const [, open = '', component, close = '', end] = COMPONENT.exec(text) ?? [];
    check(component && (end === ')' || COMPONENT.lastIndex < text.length),
      'Write a tuple as (acme, web app, 1), and put text in "quotes" if it is empty or has commas, quotes or brackets.'
      + ' To start another key with a parenthesis, write \\x28.');
    inTag ||= Boolean(open);
    check((!open || at === 1) && (close ? inTag : !inTag || end === ','),
      'A hash tag encloses the first components, as in ({acme}, web app, 1).');
    const leftOpen = component === OPEN;
    check(!leftOpen || (!open && close && end === ')'), `${OPEN} can only end a prefix within its hash tag, as in ({acme, ${OPEN}}).`);
    stored += leftOpen ? '' : `${open}${storeComponent(component)}#${close}`;
    inTag &&= !close;
  }
  return stored;
}

function check(condition, message) {
  if (!condition) {
    throw new SyntaxError(message);
  }
}

function storeComponent(written) {
  const type = TYPES.find(each => each.written.test(written));
  try {
    return type ? type.marker + type.store(written) : storeText(written.startsWith('"') ? JSON.parse(written) : written);
  } catch {
    throw new SyntaxError(type ? `${written} is not ${type.name}. Put it in quotes if it is text.` : `${written} is not a JSON string.`);
  }
}

function loadComponent(stored) {
  const type = TYPES.find(({marker}) => stored.startsWith(marker));
  if (type) {
    return String(type.load(stored.slice(2)));
  }
  const text = stored.replace(/[%|]([0-7][\da-f])/g, (_, code) => String.fromCharCode(parseInt(code, 16)));
  const ambiguous = text === OPEN || NEEDS_QUOTES.test(text) || TYPES.some(({written}) => written.test(text));
  return ambiguous ? quote(text) : text;
}

/** Quotes text, and escapes the invisible characters that could reorder or disguise the text around them. */
function quote(text) {
  return JSON.stringify(text).replace(/[\p{C}\p{Zl}\p{Zp}]/gu,
    character => character.split('').map(unit => `\\u${hex(unit.charCodeAt(0), 4)}`).join(''));
}

const hex = (value, width) => value.toString(16).padStart(width, '0');

function storeText(text) {
  check(!/\p{Cs}/u.test(text), 'unpaired surrogate');
  return text.replace(/[\0-%{|}]/g, character => (character <= '%' ? '%' : '|') + hex(character.charCodeAt(0), 2));
}

function storeInteger(value) {
  check(value === BigInt.asIntN(64, value), 'out of range');
  return value < 0n ? `-~${storeInteger(value + SIGN)}` : String(value).padStart(19, '0');
}

function loadInteger(digits) {
  return digits.startsWith('-~') ? BigInt(digits.slice(2)) - SIGN : BigInt(digits);
}

function storeDouble(text) {
  const bits = text === 'NaN' ? 0x7ff8n << 48n : new BigUint64Array(Float64Array.of(Number(text)).buffer)[0];
  return hex(BigInt.asUintN(64, bits & SIGN ? ~bits : bits ^ SIGN), 16);
}

/** Always writes a decimal point, which distinguishes the number from an integer. */
function loadDouble(digits) {
  const bits = BigInt(`0x${digits}`);
  const [value] = new Float64Array(BigUint64Array.of(bits & SIGN ? bits ^ SIGN : ~bits).buffer);
  return Object.is(value, -0) ? '-0.0' : String(value).replace(/^(-?\d+)(?=e|$)/, '$1.0');
}

/** ISO 8601 sorts only four-digit years, so other times are stored as seconds. */
function storeTime(text) {
  const [, year, rest, fraction = ''] = TYPES[2].written.exec(text);
  const cycles = Math.floor(Number(year) / 400);
  const shifted = `${2000 + Number(year) - 400 * cycles}${rest}.000Z`;
  check(new Date(shifted).toISOString() === shifted && Math.abs(year) <= 1e9, 'no such time');
  const seconds = BigInt(Date.parse(shifted) / 1000) + BigInt(cycles - 5) * CYCLE;
  const nanos = fraction.padEnd(9, '0');
  return seconds >= YEAR_0 && seconds < YEAR_10000
    ? `${formatSeconds(seconds)}.${nanos}Z`
    : `${seconds < 0n ? '' : '~'}${storeInteger(seconds)}.${nanos}`;
}

function loadTime(stored) {
  const [whole, nanos] = stored.replace(/^~|Z$/g, '').split('.');
  const fraction = `.${nanos}`.replace(/(000)+$/, '').replace(/\.$/, '');
  return `${stored.endsWith('Z') ? whole : formatSeconds(loadInteger(whole))}${fraction}Z`;
}

/** Formats a time whose year may be beyond the range of Date. */
function formatSeconds(seconds) {
  const shifted = new Date(Number(seconds % CYCLE) * 1000).toISOString();
  const year = Number(shifted.slice(0, 4)) + 400 * Number(seconds / CYCLE);
  return `${year < 0 ? '-' : ''}${year > 9999 ? '+' : ''}${String(Math.abs(year)).padStart(4, '0')}${shifted.slice(4, 19)}`;
}
