// The key browser: lists the keys of a keyspace by prefix or through an index, one page at a time.

import {equal, truncate} from '../bytes.js';
import {html, set, show, showOptions} from '../dom.js';
import {remember} from '../routes.js';
import {formatKey, formatRaw, parseKey} from '../tuple.js';
import {QueryForm} from './query.js';
import {ValueView} from './value.js';

const PAGE_ROWS = 20;
const LISTED_LENGTH_MAX = 160;

export class KeyBrowser {
  #section;
  #app;
  #fields;
  #value;
  #conditions;
  #keyspaces = [];

  /** The keyspace of a link that has yet to be listed, and that of the last search, or null. */
  #linked = null;
  #searched = null;

  /** The listing's keyspace and level, and its prefix or query. Edits to the form do not change them. */
  #source = null;
  #query = null;

  /** The cursor and the number of preceding keys, for every page up to the current one. */
  #pages = [];
  #next = null;
  #rows = [];

  /** Identifies the latest request. Responses to earlier ones are discarded. */
  #latest = 0;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#fields = this.#find('form').elements;
    this.#value = new ValueView(this.#find('#value'));
    this.#conditions = new QueryForm(this.#find('form'), () => this.#search(true));
    this.#find('form').addEventListener('submit', event => {
      event.preventDefault();
      this.#search(true);
    });
    this.#fields.keyspace.addEventListener('change', () => {
      this.#conditions.open(new URLSearchParams());
      this.#search(true);
    });
    this.#fields.stale.addEventListener('change', () => this.#search(true));
    this.#fields.raw.addEventListener('change', () => {
      remember({raw: this.#fields.raw.checked && 1});
      this.#section.querySelectorAll('li button').forEach((button, i) => show(button, this.#title(this.#rows[i].key)));
    });
    this.#find('#previous').addEventListener('click', () => this.#list(this.#pages.slice(0, -1)));
    this.#find('#next').addEventListener('click', () => this.#list([...this.#pages, this.#next]));
  }

  #find(selector) {
    return this.#section.querySelector(selector);
  }

  /** Takes the keyspace and the prefix or query from the link. Without them, lists the current page again. */
  open(parameters) {
    if (parameters.has('keyspace') || parameters.has('prefix')) {
      this.#linked = parameters.get('keyspace') ?? this.#fields.keyspace.value;
      this.#fields.prefix.value = parameters.get('prefix') ?? '';
      this.#conditions.open(parameters);
      this.#fields.stale.checked = parameters.has('stale');
      this.#fields.raw.checked = parameters.has('raw');
      this.#reset('Loading…');
    } else if (this.#query) {
      this.#remember(false);
      this.#list(this.#pages);
    }
  }

  /** Offers the keyspaces, and lists the linked one, or the first if none was chosen. */
  async refresh() {
    const {keyspace} = this.#fields;
    this.#keyspaces = await this.#app.readableKeyspaces();
    const names = this.#keyspaces.map(({name}) => name);
    const wanted = this.#linked || keyspace.value || names[0];
    // A keyspace that is missing stays selected, so that another one's keys are never mistaken for its own.
    showOptions(keyspace, [...new Set([...names, wanted])].filter(Boolean).map(name => [name, name]));
    if (keyspace.value !== wanted) {
      keyspace.value = wanted;
    }
    this.#conditions.offer(this.#keyspace());
    this.#find('fieldset').disabled = names.length === 0;
    if (names.length === 0) {
      this.#reset('No keyspaces are accessible.');
    } else if (this.#linked !== null || !this.#keyspace() || this.#searched !== wanted) {
      this.#search(false);
    }
  }

  #keyspace() {
    return this.#keyspaces.find(({name}) => name === this.#fields.keyspace.value);
  }

  #search(push) {
    const {keyspace, prefix, stale} = this.#fields;
    const mode = this.#keyspace()?.mode;
    this.#linked = null;
    this.#conditions.offer(this.#keyspace());
    this.#remember(push);
    if (!mode) {
      this.#reset(`The keyspace ${keyspace.value} does not exist, or you may not read it.`, true);
      return;
    }
    const consistency = mode === 'strong'
      ? {level: stale.checked ? 'eventual' : 'strong'}
      : {level: 'eventual', quorum: stale.checked ? 'one' : 'majority'};
    try {
      this.#reset('Loading…');
      this.#source = {keyspace: keyspace.value, ...consistency};
      this.#query = this.#conditions.parse() ?? {prefix: parseKey(prefix.value)};
      this.#pages = [{cursor: '', offset: 0}];
      this.#list(this.#pages);
    } catch (failure) {
      this.#reset(`The ${this.#conditions.link.index ? 'query' : 'prefix'} is not valid. ${failure.message}`, true);
    }
    this.#searched = keyspace.value;
  }

  #remember(push) {
    const {keyspace, prefix, stale, raw} = this.#fields;
    const selection = {keyspace: keyspace.value, prefix: prefix.value, ...this.#conditions.link};
    remember({...selection, stale: stale.checked && 1, raw: raw.checked && 1}, {push});
  }

  /** Replaces the listing with a message, and discards the responses that are still due. */
  #reset(text, isError) {
    this.#latest++;
    this.#query = null;
    this.#searched = null;
    this.#showMessage(text, isError);
  }

  /** Scans, and passes the page to `consumer` unless a newer request has started. */
  async #scan(parameters, consumer) {
    const request = ++this.#latest;
    const page = await this.#app.api.scan({...this.#source, ...parameters});
    if (request === this.#latest) {
      consumer(page);
    }
  }

  #list(pages) {
    const {cursor, offset} = pages.at(-1);
    this.#scan({...this.#query, cursor, limit: PAGE_ROWS, keys_only: true}, ({error, rows, cursor: next}) => {
      if (error) {
        this.#showMessage(`Could not list the keys. ${describe(error)}`, true);
      } else if (rows.length === 0 && !next && pages.length === 1) {
        this.#showMessage(describeEmpty(this.#query));
      } else {
        this.#pages = pages;
        this.#next = {cursor: next, offset: offset + rows.length};
        this.#showPage(rows, offset);
      }
    });
  }

  #showMessage(text, isError = false) {
    show(this.#find('#keys-message'), text);
    this.#find('#keys-message').classList.toggle('bad', isError);
    this.#find('#listing').hidden = text !== '';
    this.#find('ul').replaceChildren();
    this.#value.showMessage('Select a key to see its value.');
  }

  #showPage(rows, offset) {
    this.#showMessage('');
    this.#rows = rows;
    this.#find('ul').append(...rows.map(row => this.#item(row.key)));
    show(this.#find('#range'), rows.length > 0 ? `Keys ${offset + 1}–${offset + rows.length}` : 'No keys on this page');
    this.#find('#previous').disabled = this.#pages.length === 1;
    this.#find('#next').disabled = !this.#next.cursor;
  }

  #title(key) {
    return truncate(this.#fields.raw.checked ? formatRaw(key) : formatKey(key), LISTED_LENGTH_MAX);
  }

  #item(key) {
    const button = html('button', '', this.#title(key));
    button.addEventListener('click', () => {
      this.#find('[aria-current]')?.removeAttribute('aria-current');
      set(button, {'aria-current': true});
      this.#open(key);
    });
    return html('li', '', button);
  }

  /** Reads a row with a scan, which also returns the individual rows of siblings and CRDTs. */
  #open(key) {
    this.#value.showMessage('Loading…');
    this.#scan({prefix: key, limit: 1}, ({error, rows}) => {
      if (error) {
        this.#value.showMessage(`Could not read the value. ${describe(error)}`, true);
      } else if (rows.length > 0 && equal(rows[0].key, key)) {
        this.#value.showRow(this.#keyspace(), rows[0]);
      } else {
        this.#value.showMessage('This key was deleted or has expired.');
      }
    });
  }
}

function describeEmpty({index, prefix}) {
  if (index) {
    return 'No rows match. To find a number or a boolean that is stored as text, put it in "quotes".';
  }
  if (prefix.length === 0) {
    return 'This keyspace is empty.';
  }
  const untaggedTuple = /^\([^{]/.test(formatKey(prefix));
  return `No keys start with this prefix.${untaggedTuple ? ' If they have a hash tag, put it in braces, as in ({acme}, web app).' : ''}`;
}

function describe({code, message}) {
  return `${code}: ${message}`;
}
