// The named consumers of change feeds.

import {html, show} from '../dom.js';
import {Filters} from '../filters.js';
import {age, count, plural} from '../format.js';
import {Table} from '../table.js';
import {badge, keyLink, keyspaceLink, muted, note, restriction} from '../widgets.js';

const REPORT_MILLIS = 5000;
const DEFAULT_STORE = 'capstan-consumers';

/** The states, the most urgent first. */
const TONES = new Map([['needs-reset', 'bad'], ['failing', 'bad'], ['unknown', 'warning'], ['stopped', 'warning'], ['scanning', ''], ['running', 'good']]);

const COLUMNS = [
  {title: 'Consumer', kind: 'subject', by: each => each.name, cell: each => each.name},
  {title: 'Keyspace', kind: 'subject', by: each => each.keyspace, cell: each => keyspaceLink(each.keyspace)},
  {title: 'State', by: each => [...TONES.keys()].indexOf(each.state), cell: each => badge(TONES.get(each.state), each.state)},
  {title: 'Instances', kind: 'number', by: each => each.instances, cell: each => count(each.instances)},
  {title: 'Lag', kind: 'number', by: each => each.lag_millis, cell: lagOf},
  {title: 'Failure', kind: 'breakdown', cell: ({keyspace, error, failures = []}) => [
    error, ...failures.map(failed => html('div', '', failed.error, note(`change ${failed.change} of `, keyLink(keyspace, failed.key_base64)))),
    !error && failures.length === 0 && muted('–')]},
];

function lagOf({lag_millis: lag}) {
  return lag > 0 ? age(lag) : muted(lag === 0 ? 'none' : 'unknown');
}

export class Consumers {
  #section;
  #app;
  #filters;
  #table;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#filters = new Filters(section.querySelector('form'), () => this.#table.update([], 'Loading…'));
    this.#table = new Table(section.querySelector('.panel'), {
      columns: COLUMNS, key: each => `${each.keyspace}/${each.name}`, sort: 'State', cards: true,
    });
  }

  open(parameters) {
    this.#filters.open(parameters);
  }

  async refresh() {
    const keyspaces = this.#app.features.api && !this.#app.locked ? await this.#app.readableKeyspaces() : [];
    const stores = keyspaces.filter(({name, mode, hash_tags: tags}) => mode === 'strong' && tags && name !== DEFAULT_STORE);
    this.#filters.offer('stored_in', DEFAULT_STORE, stores.map(({name}) => name));
    const store = this.#filters.values.stored_in;
    const report = await this.#app.read(`/api/consumers${store && `?stored_in=${encodeURIComponent(store)}`}`, REPORT_MILLIS).catch(failure => {
      this.#table.update([], 'The consumers are unknown. Reading them needs a majority of the nodes.');
      throw failure;
    });
    const {consumers = [], more, restricted} = report;
    show(this.#section.querySelector('.end'), restricted ? '' : `${plural(consumers.length, 'consumer')}${more ? '; kv consumer list may show more' : ''}`);
    this.#table.update(consumers, restricted
      ? restriction(this.#app, 'consumers', `the read role in ${store || DEFAULT_STORE}`, 'kv consumer list')
      : `This keyspace stores no consumers${this.#app.features.needs_token ? ' of the keyspaces that you may read' : ''}.`);
  }
}
