// The key browser's fields for a query of an index.

import {utf8} from '../bytes.js';
import {show, showOptions} from '../dom.js';
import {parseKey} from '../tuple.js';

const TEXT_FIELDS = ['equal', 'start', 'end', 'starts_with', 'tag'];

/** A number or a boolean. It is sent as it was typed, because JavaScript would round a long number. */
const LITERAL = /^(true|false|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?)$/;
const QUOTED_OR_PLAIN = /\s*("(?:[^"\\]|\\.)*"|[^",\s][^",]*?)\s*(?:,(?!\s*$)|$)/y;

export class QueryForm {
  #form;
  #fields;

  /** The chosen index. It stays chosen if it is missing, so that other rows are never mistaken for its own. */
  #index = '';

  constructor(form, onChange) {
    this.#form = form;
    this.#fields = form.elements;
    this.#fields.index.addEventListener('change', () => {
      this.open(new URLSearchParams({index: this.#fields.index.value}));
      onChange();
    });
    this.#fields.reverse.addEventListener('change', onChange);
  }

  /** Fills the fields from a link's parameters. */
  open(parameters) {
    this.#index = parameters.get('index') ?? '';
    this.#fields.reverse.checked = parameters.has('reverse');
    for (const name of TEXT_FIELDS) {
      this.#fields[name].value = parameters.get(name) ?? '';
    }
  }

  /** Returns the parameters of a link to the query. */
  get link() {
    const texts = TEXT_FIELDS.map(name => [name, this.#fields[name].value]);
    return {index: this.#index, ...Object.fromEntries(texts), reverse: this.#fields.reverse.checked && 1};
  }

  /** Offers the keyspace's indexes, and shows the fields that apply. */
  offer({indexes = [], hash_tags: tagged} = {}) {
    const {index, prefix, tag} = this.#fields;
    const names = [...new Set([...indexes.map(({name}) => name), this.#index])].filter(Boolean);
    showOptions(index, [['', 'None (by key)'], ...names.map(name => [name, name])]);
    if (index.value !== this.#index) {
      index.value = this.#index;
    }
    index.closest('label').hidden = names.length === 0;
    prefix.closest('label').hidden = this.#index !== '';
    tag.closest('label').hidden = !tagged && tag.value === '';
    this.#form.querySelector('#conditions').hidden = this.#index === '';
    const fields = indexes.find(({name}) => name === this.#index)?.fields.map(field => field || 'the whole value');
    show(this.#form.querySelector('#index-fields'), fields
      ? `Rows sort by ${fields.join(', then ')}. "Equal to" takes the first fields in order, and the other conditions apply to the next one.`
      : '');
  }

  /** Returns the API's parameters, or null if no index is chosen. Throws if a field is not valid. */
  parse() {
    const {index, equal, start, end, starts_with: prefix, tag, reverse} = this.link;
    return index === '' ? null : {
      index,
      equal: `[${values(equal)}]`,
      start: bound(start),
      end: bound(end),
      starts_with: prefix,
      tag: tagOf(tag),
      reverse: Boolean(reverse),
    };
  }
}

/** Returns the JSON text of each value in a list such as `open, 7, "a, b"`. */
function values(text) {
  const found = [];
  for (let at = 0; text.slice(at).trim() !== ''; at = QUOTED_OR_PLAIN.lastIndex) {
    QUOTED_OR_PLAIN.lastIndex = at;
    const value = QUOTED_OR_PLAIN.exec(text)?.[1];
    if (value === undefined) {
      throw new SyntaxError('Separate values with commas, and write text that is empty or has commas or quotes as a JSON string.');
    }
    found.push(value.startsWith('"') || LITERAL.test(value) ? value : JSON.stringify(value));
  }
  return found;
}

function bound(text) {
  const [value, ...more] = values(text);
  if (more.length > 0) {
    throw new SyntaxError('A bound is one value. Put text that has commas in "quotes".');
  }
  return value;
}

/** Accepts the tag of a key or a tuple, with or without its braces. */
function tagOf(text) {
  const bytes = parseKey(text);
  const [open, close] = utf8('{}');
  return bytes.length > 2 && bytes[0] === open && bytes.at(-1) === close ? bytes.slice(1, -1) : bytes;
}
