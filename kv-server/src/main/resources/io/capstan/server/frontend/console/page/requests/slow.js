// The slow requests of all nodes, and a summary of where their time went.

import {html, patch, show} from '../dom.js';
import {Filters} from '../filters.js';
import {bytes, clock, count, list, micros, percent, plural} from '../format.js';
import {Table} from '../table.js';
import {badge, keyLink, keyspaceLink, missingText, muted, named, note, restriction} from '../widgets.js';
import {describe, longestOf, stageBar, totalsOf} from './stages.js';

const REPORT_MILLIS = 3000;

/** The stages with a smaller share of the time are only in the bars. */
const SHARE_MIN = 0.05;

const sum = items => items.reduce((total, each) => total + each.micros, 0);
const stageName = stage => named(describe(stage).name, describe(stage).color);
const longestName = request => describe(longestOf(request.stages).stage).name;

const STAGE_COLUMNS = [
  {title: 'Stage', kind: 'id', cell: ({stage}) => stageName(stage)},
  {title: 'Share', kind: 'number', cell: ({share}) => percent(share)},
  {title: 'Meaning', cell: ({stage, waited_for: cause}) => [muted(describe(stage).cause), cause && html('div', '', `mostly for ${cause}`)]},
];

const SOURCE_COLUMNS = [
  {title: 'Requests', kind: 'subject', cell: ([{operation, keyspaces}]) => [operation, keyspaces.length > 0 && ` in ${keyspaces.join(', ')}`]},
  {title: 'Node', kind: 'id', cell: ([{node}]) => node},
  {title: 'Count', kind: 'number', cell: group => count(group.length)},
  {title: 'Mean', kind: 'number', cell: group => micros(sum(group) / group.length)},
  {title: 'Mostly', kind: 'id', cell: group => stageName(totalsOf(group)[0]?.stage ?? '')},
];

function requestColumns(colors) {
  return [
    {title: 'Time', kind: 'time', cell: request => clock(request.time_millis)},
    {title: 'Node', kind: 'id', cell: ({node}) => named(node, colors.of(node))},
    {title: 'Request', kind: 'subject', cell: subjectOf},
    {title: 'Size', kind: 'number', cell: request => [request.error ? '–' : plural(request.rows, 'row'), note(bytes(request.bytes))]},
    {title: 'Duration', kind: 'number', cell: request => html('b', '', micros(request.micros))},
    {title: 'Stages', kind: 'breakdown', cell: request => [stageBar(request.stages), note(stagesOf(request))]},
  ];
}

function subjectOf({operation, keyspaces, level, user, error, key_base64: key}) {
  return [
    html('b', '', operation), ...keyspaces.flatMap((name, i) => [i === 0 ? ' in ' : ', ', keyspaceLink(name)]),
    level && muted(` at ${level}`), user && muted(` by ${user}`), error && ' ', error && badge('bad', error), note(keyLink(keyspaces[0], key)),
  ];
}

function stagesOf(request) {
  return [...request.stages]
    .filter(stage => stage.micros >= SHARE_MIN * request.micros)
    .sort((a, b) => b.micros - a.micros)
    .map(({stage, micros: time, waited_for: cause}) => `${describe(stage).name} ${micros(time)}${cause && ` for ${cause}`}`)
    .join(' · ');
}

export class SlowRequests {
  #section;
  #app;
  #filters;
  #stages;
  #sources;
  #requests;
  #report = null;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#filters = new Filters(this.#find('form'), () => this.#show());
    this.#stages = new Table(this.#find('#slow-stages'), {columns: STAGE_COLUMNS, key: ({stage}) => stage});
    this.#sources = new Table(this.#find('#slow-sources'), {columns: SOURCE_COLUMNS, key: ([first]) => sourceOf(first), limit: 5});
    this.#requests = new Table(this.#find('#slow-requests'), {
      columns: requestColumns(app.colors), key: each => `${each.node} ${each.time_millis} ${each.micros}`, limit: 25, cards: true,
    });
  }

  #find(selector) {
    return this.#section.querySelector(selector);
  }

  open(parameters) {
    this.#filters.open(parameters);
  }

  async refresh(cluster) {
    this.#report = await this.#app.read('/api/slow', REPORT_MILLIS);
    const {requests, threshold_micros: thresholds} = this.#report;
    show(this.#find('.notice'), missingText(this.#report, cluster));
    patch(this.#find('#threshold'), `${thresholdText(thresholds)} To change it for a while, run: `,
      html('code', '', 'kv admin setting log-slow-requests=5ms --for 10m'));
    this.#filters.offer('keyspace', 'All', requests.flatMap(request => request.keyspaces));
    this.#filters.offer('node', 'All', cluster.nodes.map(node => node.id));
    this.#filters.offer('operation', 'All', requests.map(request => request.operation));
    this.#filters.offer('stage', 'Any', requests.map(longestName));
    this.#show();
  }

  #show() {
    const all = this.#report?.requests ?? [];
    const {keyspace, node, operation, stage, minutes, order} = this.#filters.values;
    const since = minutes > 0 ? this.#report?.now_millis - minutes * 60_000 : 0;
    const requests = all.filter(each => (!keyspace || each.keyspaces.includes(keyspace)) && (!node || each.node === node)
      && (!operation || each.operation === operation) && (!stage || longestName(each) === stage) && each.time_millis >= since);
    if (order === 'slowest') {
      requests.sort((a, b) => b.micros - a.micros);
    }
    const hidden = !this.#app.features.api || this.#app.locked ? restriction(this.#app, 'keys or users', '', 'kv admin slow') : '';
    show(this.#find('#slow-requests > .hint'), requests.length === 0 ? ''
      : `${plural(requests.length, 'request')}. Nodes keep only a sample when many are slow. ${hidden}`);
    this.#requests.update(requests, all.length > 0 ? 'No slow request matches the filters.' : 'The nodes report no slow requests.');
    this.#showSummary(requests);
  }

  #showSummary(requests) {
    const totals = totalsOf(requests);
    const groups = new Map(requests.map(request => [sourceOf(request), []]));
    requests.forEach(request => groups.get(sourceOf(request)).push(request));
    this.#find('#slow-summary').hidden = requests.length === 0;
    patch(this.#find('#slow-stages > div'), stageBar(totals));
    this.#stages.update(totals.map(total => ({...total, share: total.micros / sum(totals)})).filter(({share}) => share >= SHARE_MIN));
    this.#sources.update([...groups.values()].sort((a, b) => sum(b) - sum(a)));
  }
}

const sourceOf = ({operation, keyspaces, node}) => `${operation} ${keyspaces} ${node}`;

function thresholdText(thresholds) {
  const nodes = Object.keys(thresholds);
  const values = [...new Set(Object.values(thresholds))];
  const where = value => (values.length > 1 ? ` on ${list(nodes.filter(node => thresholds[node] === value))}` : '');
  const texts = values.map(value => `${value === 0 ? 'off' : micros(value)}${where(value)}`);
  return texts.length > 0 ? `The threshold for slow requests is ${texts.join('; ')}.` : '';
}
