// The key browser: lists the keys of a keyspace by prefix, one page at a time.

import {equal, escapeBytes, truncate, unescapeBytes} from './bytes.js';
import {html, set, show, showOptions} from './dom.js';
import {ValueView} from './value.js';

const PAGE_ROWS = 10;
const LISTED_LENGTH_MAX = 160;

export class KeyBrowser {
  #section;
  #app;
  #fields;
  #value;
  #keyspaces = [];

  /** The keyspace and scan parameters of the listing, which edits to the form do not change. */
  #query = null;

  /** The cursor and the number of preceding keys, for every page up to the current one. */
  #pages = [];
  #next = null;

  /** Identifies the latest request. Responses to earlier ones are discarded. */
  #latest = 0;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#fields = this.#find('form').elements;
    this.#value = new ValueView(this.#find('#value'));
    this.#find('form').addEventListener('submit', event => {
      event.preventDefault();
      this.#search();
    });
    this.#fields.keyspace.addEventListener('change', () => this.#search());
    this.#fields.stale.addEventListener('change', () => this.#search());
    this.#find('#previous').addEventListener('click', () => this.#list(this.#pages.slice(0, -1)));
    this.#find('#next').addEventListener('click', () => this.#list([...this.#pages, this.#next]));
  }

  #find(selector) {
    return this.#section.querySelector(selector);
  }

  /** Offers the keyspaces, and lists the first one unless the current one is among them. */
  async refresh() {
    const keyspaces = await this.#app.readableKeyspaces();
    this.#keyspaces = keyspaces;
    showOptions(this.#fields.keyspace, keyspaces.map(({name}) => [name, name]));
    this.#find('fieldset').disabled = keyspaces.length === 0;
    if (keyspaces.length === 0) {
      this.#latest++;
      this.#query = null;
      this.#showMessage('No keyspaces are accessible.');
    } else if (this.#query?.keyspace !== this.#fields.keyspace.value) {
      this.#search();
    }
  }

  /** Lists the current page again when the user returns to the view. */
  open() {
    if (this.#query) {
      this.#list(this.#pages);
    }
  }

  #search() {
    const {keyspace, prefix, stale} = this.#fields;
    const {mode} = this.#keyspaces.find(({name}) => name === keyspace.value);
    const consistency = mode === 'strong'
      ? {level: stale.checked ? 'eventual' : 'strong'}
      : {level: 'eventual', quorum: stale.checked ? 'one' : 'majority'};
    this.#query = {keyspace: keyspace.value, prefix: unescapeBytes(prefix.value), ...consistency};
    this.#showMessage('Loading…');
    this.#pages = [{cursor: '', offset: 0}];
    this.#list(this.#pages);
  }

  /** Scans, and passes the page to `consumer` unless a newer request has started. */
  async #scan(parameters, consumer) {
    const request = ++this.#latest;
    const page = await this.#app.api.scan({...this.#query, ...parameters});
    if (request === this.#latest) {
      consumer(page);
    }
  }

  #list(pages) {
    const {cursor, offset} = pages.at(-1);
    this.#scan({cursor, limit: PAGE_ROWS, keys_only: true}, ({error, rows, cursor: next}) => {
      if (error) {
        this.#showMessage(`Could not list the keys. ${describe(error)}`, true);
      } else if (rows.length === 0 && !next && pages.length === 1) {
        this.#showMessage(this.#query.prefix.length > 0 ? 'No keys start with this prefix.' : 'This keyspace is empty.');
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
    this.#find('ul').append(...rows.map(row => this.#item(row.key)));
    show(this.#find('#range'), rows.length > 0 ? `Keys ${offset + 1}–${offset + rows.length}` : 'No keys on this page');
    this.#find('#previous').disabled = this.#pages.length === 1;
    this.#find('#next').disabled = !this.#next.cursor;
  }

  #item(key) {
    const button = html('button', '', truncate(escapeBytes(key), LISTED_LENGTH_MAX));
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
        this.#value.showRow(rows[0]);
      } else {
        this.#value.showMessage('This key was deleted or has expired.');
      }
    });
  }
}

function describe({code, message}) {
  return `${code}: ${message}`;
}
