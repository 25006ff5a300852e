// The key browser's view of one row.

import {decode, hexDump, truncate} from '../bytes.js';
import {html, set, show} from '../dom.js';
import {bytes} from '../format.js';
import {link} from '../routes.js';
import {formatKey, formatRaw, formatTuple} from '../tuple.js';
import {formatJson} from './json.js';

/** Laying out a whole large value would freeze the page. */
const PREVIEW_BYTES = 16 * 1024;
const WIDE_DUMP_PIXELS = 620;
const BINARY = /[\0-\x08\x0b\x0c\x0e-\x1f]/;

export class ValueView {
  #panel;
  #download = '';

  constructor(panel) {
    this.#panel = panel;
  }

  #find(selector) {
    return this.#panel.querySelector(selector);
  }

  /** Removes the row from the page, and shows a message instead. */
  showMessage(text, isError = false) {
    URL.revokeObjectURL(this.#download);
    this.#panel.replaceChildren(html('p', isError ? 'message bad' : 'message', text));
  }

  showRow(keyspace, {key, value, version, expiresAt}) {
    const text = decode(value);
    const binary = text === null || BINARY.test(text);
    const json = binary ? null : formatJson(text, PREVIEW_BYTES);
    const shown = json ?? text;
    const kind = json === null ? 'text' : 'JSON';
    const width = this.#panel.clientWidth >= WIDE_DUMP_PIXELS ? 16 : 8;
    this.#panel.replaceChildren(document.querySelector('#value-template').content.cloneNode(true));
    show(this.#find('h3'), formatKey(key));
    show(this.#find('.raw span'), formatRaw(key));
    this.#find('.raw').hidden = formatTuple(key) === null;
    // With siblings, a row is one part of a key's value, and the ring expects the key.
    set(this.#find('.locate'), {href: link('ring', {keyspace: keyspace.name, key: formatKey(key)}), hidden: keyspace.siblings ? '' : null});
    show(this.#find('.size'), value.length === 0 ? 'Empty' : `${bytes(value.length)}, ${binary ? 'binary' : kind}`);
    show(this.#find('.version'), version);
    show(this.#find('.expiry'), expiresAt?.toLocaleString('en', {dateStyle: 'medium', timeStyle: 'long'}) ?? 'Never');
    show(this.#find('pre'), binary ? hexDump(value.subarray(0, PREVIEW_BYTES), width) : truncate(shown, PREVIEW_BYTES));
    set(this.#find('pre'), {class: binary ? 'dump' : null});
    this.#find('.truncated').hidden = (binary ? value : shown).length <= PREVIEW_BYTES;
    // With any other type, a browser could render the stored value in the console's origin.
    this.#download = URL.createObjectURL(new Blob([value], {type: 'application/octet-stream'}));
    set(this.#find('[download]'), {href: this.#download});
    this.#panel.scrollIntoView({block: 'nearest'});
  }
}
