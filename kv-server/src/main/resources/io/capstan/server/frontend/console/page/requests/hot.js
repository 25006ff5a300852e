// Hot keys, keys for whose locks requests waited, and the writes that lost a conflict.

import {escapeBytes, fromBase64} from '../bytes.js';
import {html, show} from '../dom.js';
import {Filters} from '../filters.js';
import {bytes, clock, count, micros} from '../format.js';
import {Table} from '../table.js';
import {keyLink, keyspaceLink, meter, missingText, muted, note, restriction} from '../widgets.js';
import {longestOf} from './stages.js';

const REPORT_MILLIS = 3000;
const JOURNAL_MILLIS = 10_000;

const KEY_COLUMN = {
  title: 'Key', kind: 'subject', cell: ({keyspace, key_base64: key}) => [keyLink(keyspace, key) || muted('hidden'), note('in ', keyspaceLink(keyspace))],
};
const identity = ({keyspace, key_base64: key}) => `${keyspace} ${key}`;

const HOT_COLUMNS = [
  KEY_COLUMN,
  {title: 'Nodes', cell: hot => Object.keys(hot.requests_per_second).join(', ')},
  {title: 'Requests/s', kind: 'number', cell: hot => meter(hot.total / hot.highest, count(hot.total))},
];

const CONTENDED_COLUMNS = [
  KEY_COLUMN,
  {title: 'Latest holder', cell: key => key.holder || muted('unknown')},
  {title: 'Waits', kind: 'number', cell: key => count(key.waits)},
  {title: 'Total', kind: 'number', cell: key => micros(key.micros)},
];

const CONFLICT_COLUMNS = [
  {title: 'Key', kind: 'subject', cell: ({keyspace, key_base64: key}) => keyLink(keyspace, key)},
  {title: 'Lost write', cell: ({lost}) => writeOf(lost)},
  {title: 'Current row', cell: ({present}) => (present ? writeOf(present) : muted('none'))},
];

function writeOf({deleted, value_base64: base64, value_bytes: size, time_millis: time}) {
  const value = fromBase64(base64);
  return [
    deleted ? muted('deleted') : html('span', 'key', escapeBytes(value), value.length < size ? '…' : ''),
    note(clock(time), !deleted && `, ${bytes(size)}`),
  ];
}

/** Groups the slow requests, newest first, that mostly waited for a lock. */
function contendedKeys(requests) {
  const keys = new Map();
  for (const {keyspaces: [keyspace], key_base64: key, stages} of requests) {
    const wait = longestOf(stages);
    if (wait.stage === 'lock_wait' && keyspace) {
      const first = {keyspace, key_base64: key, holder: wait.waited_for, waits: 0, micros: 0};
      const known = keys.get(identity(first)) ?? first;
      keys.set(identity(first), {...known, waits: known.waits + 1, micros: known.micros + wait.micros});
    }
  }
  return [...keys.values()].sort((a, b) => b.micros - a.micros);
}

export class HotKeys {
  #section;
  #app;
  #filters;
  #hot;
  #contended;
  #conflicts;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#filters = new Filters(section.querySelector('form'), () => this.#conflicts.update([], 'Loading…'));
    this.#hot = new Table(section.querySelector('#hot-keys'), {columns: HOT_COLUMNS, key: identity, limit: 10});
    this.#contended = new Table(section.querySelector('#contended'), {columns: CONTENDED_COLUMNS, key: identity, limit: 10});
    this.#conflicts = new Table(section.querySelector('#conflicts'), {
      columns: CONFLICT_COLUMNS, key: conflict => `${identity(conflict)} ${conflict.lost.version}`, limit: 20, cards: true,
    });
  }

  open(parameters) {
    this.#filters.open(parameters);
  }

  async refresh(cluster) {
    const [hot, slow] = await Promise.all(['/api/hot-keys', '/api/slow'].map(path => this.#app.read(path, REPORT_MILLIS)));
    const keys = hot.keys
      .map(key => ({...key, total: Object.values(key.requests_per_second).reduce((sum, each) => sum + each, 0)}))
      .sort((a, b) => b.total - a.total);
    const contended = contendedKeys(slow.requests);
    show(this.#section.querySelector('.notice'), missingText(hot, cluster));
    show(this.#section.querySelector('#hot-access'), [...keys, ...contended].every(key => key.key_base64) ? ''
      : restriction(this.#app, 'keys', 'the read role in their keyspace', 'kv admin hot'));
    this.#hot.update(keys.map(key => ({...key, highest: keys[0].total})), 'No key is hot.');
    this.#contended.update(contended, 'No slow request waited for a lock.');
    await this.#refreshConflicts(cluster);
  }

  async #refreshConflicts(cluster) {
    const {journals} = cluster;
    this.#filters.offer('keyspace', journals[0] ?? 'None', journals.slice(1));
    const keyspace = this.#filters.values.keyspace || journals[0];
    const report = journals.includes(keyspace) ? await this.#app.read(`/api/conflicts?keyspace=${encodeURIComponent(keyspace)}`, JOURNAL_MILLIS) : {};
    const {conflicts = [], more, restricted} = report;
    const command = `kv conflicts list ${keyspace}`;
    show(this.#section.querySelector('#conflicts > .hint'), [
      'Writes in an EVENTUAL keyspace that lost to another write whose writer had not seen them.',
      more ? `These are the first ${conflicts.length} by key; ${command} shows all.` : '', missingText(report, cluster),
    ].join(' '));
    const none = report.conflicts ? 'The journals of the nodes that responded have no lost writes.'
      : 'To record lost writes, run kv keyspace alter NAME --conflict-journal 10000.';
    this.#conflicts.update(
      conflicts.map(conflict => ({...conflict, keyspace})),
      restricted ? restriction(this.#app, 'lost writes', `the read role in ${keyspace}`, command) : none);
  }
}
