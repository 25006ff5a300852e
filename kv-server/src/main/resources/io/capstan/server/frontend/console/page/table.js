// A table that can be sorted, and whose updates keep the keyboard's focus.

import {html, patch, set, show} from './dom.js';
import {count} from './format.js';

const ORDER = new Intl.Collator('en', {numeric: true});

/**
 * A column has a `title` and a function `cell` that returns an item's text or elements. It may have a
 * `hint` and a CSS class `kind`, such as "number". With `by`, an item's value for sorting, it is sortable.
 */
export class Table {
  #options;
  #table = html('table');
  #body = html('tbody');
  #message = html('p', 'message');
  #more = html('button', 'more');
  #rows = new Map();
  #items = [];
  #sort = '';
  #limit;

  /**
   * Besides `columns` and an item's unique `key`, the options are an item's `tone`, the `limit` of rows
   * that are shown at first, the title to `sort` by, with "-" for descending order, the callback
   * `onSort`, and `cards`, which shows the rows as cards on a phone instead of scrolling.
   */
  constructor(parent, options) {
    this.#options = options;
    this.#limit = options.limit ?? Infinity;
    this.#table.append(html('thead', '', html('tr', '', ...options.columns.map(column => this.#heading(column)))), this.#body);
    this.#table.classList.toggle('cards', Boolean(options.cards));
    this.#more.addEventListener('click', () => {
      this.#limit += options.limit;
      this.#render();
    });
    parent.append(html('div', 'scroll', this.#table), this.#message, this.#more);
    this.sortBy(options.sort ?? '');
    show(this.#message, 'Loading…');
  }

  /** Shows the items, or the message if there are none. */
  update(items, message = '') {
    this.#items = items;
    show(this.#message, items.length === 0 ? message : '');
    this.#render();
  }

  sortBy(sort) {
    this.#sort = sort;
    this.#options.columns.forEach(({title}, i) => set(this.#table.tHead.rows[0].cells[i], {
      'aria-sort': {[title]: 'ascending', [`-${title}`]: 'descending'}[sort] ?? null,
    }));
    this.#render();
  }

  #heading({title, kind, hint, by}) {
    const heading = html('th', kind, by ? html('button', '', title) : title);
    set(heading, {scope: 'col', title: hint ?? null});
    heading.firstElementChild?.addEventListener('click', () => {
      const [first, second] = kind === 'number' ? [`-${title}`, title] : [title, `-${title}`];
      this.sortBy(this.#sort === first ? second : first);
      this.#options.onSort?.(this.#sort);
    });
    return heading;
  }

  /** Sorts unknown values last in both directions. */
  #sorted() {
    const by = this.#options.columns.find(({title}) => title === this.#sort.replace(/^-/, ''))?.by;
    const direction = this.#sort.startsWith('-') ? -1 : 1;
    const compare = (a, b) => {
      if (a === null || b === null) {
        return (a === null) - (b === null);
      }
      return direction * (typeof a === 'number' ? a - b : ORDER.compare(a, b));
    };
    return by ? [...this.#items].sort((a, b) => compare(by(a) ?? null, by(b) ?? null)) : this.#items;
  }

  #render() {
    const rows = new Map();
    for (const item of this.#sorted().slice(0, this.#limit)) {
      let key = this.#options.key(item);
      while (rows.has(key)) {
        key += '+';
      }
      rows.set(key, this.#fill(this.#rows.get(key) ?? this.#newRow(), item));
    }
    // The row with the focus stays until the focus leaves it.
    const focused = [...this.#rows].find(([, row]) => row.contains(document.activeElement));
    if (focused) {
      rows.set(...focused);
    }
    this.#rows.forEach((row, key) => rows.has(key) || row.remove());
    this.#rows = rows;
    this.#arrange([...rows.values()], focused?.[1]);
    this.#table.hidden = rows.size === 0;
    this.#more.hidden = this.#items.length <= this.#limit;
    show(this.#more, `Show more (${count(this.#items.length - this.#limit)} left)`);
  }

  /** Puts the rows in order without moving the focused one, which would lose the focus. */
  #arrange(rows, focused) {
    let next = this.#body.firstElementChild;
    for (const row of rows) {
      if (row === next || row === focused) {
        next = row.nextElementSibling;
      } else {
        this.#body.insertBefore(row, next);
      }
    }
  }

  #newRow() {
    return html('tr', '', ...this.#options.columns.map(({title, kind}, i) => {
      const cell = html(i === 0 ? 'th' : 'td', kind);
      set(cell, i === 0 ? {scope: 'row'} : {'data-title': title});
      return cell;
    }));
  }

  #fill(row, item) {
    set(row, {class: this.#options.tone?.(item) || null});
    this.#options.columns.forEach(({cell}, i) => patch(row.cells[i], html('div', '', ...[cell(item)].flat().filter(Boolean))));
    return row;
  }
}
