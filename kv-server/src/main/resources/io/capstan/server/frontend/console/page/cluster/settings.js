// The nodes' effective settings, for administrators.

import {html, show} from '../dom.js';
import {Filters} from '../filters.js';
import {age} from '../format.js';
import {Table} from '../table.js';
import {badge, missingText, muted, note, restriction} from '../widgets.js';

const REPORT_MILLIS = 3000;

const SELECTIONS = {
  '': {test: setting => setting.differs || setting.overrides.length > 0, none: 'No setting is overridden, and the nodes agree on all shared settings.'},
  set: {test: setting => setting.notable, none: 'All settings have their defaults.'},
  all: {test: () => true, none: 'No node reports its settings.'},
};

const COLUMNS = [
  {title: 'Setting', kind: 'id', cell: setting => html('code', '', setting.name)},
  {title: 'Value', cell: ({values}) => values.map(({value, nodes}) => (
    html('div', '', value ? html('code', '', value) : muted('empty'), values.length > 1 && muted(` on ${nodes.join(', ')}`) || '')))},
  {title: 'Source', cell: ({sources, overrides}) => [sources.join(', '), ...overrides.map(each => (
    note(`${each.node} returns to ${each.configured_value} in ${age(each.millis_left)}`)))]},
  {title: 'Remarks', cell: setting => [
    setting.overrides.length > 0 && badge('warning', 'overridden'), setting.differs && badge('warning', 'differs'), setting.live && badge('', 'live')]},
];

export class Settings {
  #section;
  #app;
  #filters;
  #table;
  #report = null;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#filters = new Filters(section.querySelector('form'), () => this.#show());
    this.#table = new Table(section.querySelector('.panel'), {columns: COLUMNS, key: setting => setting.name, cards: true});
  }

  open(parameters) {
    this.#filters.open(parameters);
  }

  async refresh(cluster) {
    this.#report = await this.#app.read('/api/settings', REPORT_MILLIS);
    show(this.#section.querySelector('.notice'), missingText(this.#report, cluster));
    this.#show();
  }

  #show() {
    const {restricted, settings = []} = this.#report ?? {};
    const {filter, show: selection} = this.#filters.values;
    const {test, none} = SELECTIONS[selection] ?? SELECTIONS[''];
    const empty = filter ? 'No setting in this selection matches the filter.' : none;
    this.#section.querySelector('form').hidden = Boolean(restricted);
    this.#table.update(
      settings.filter(setting => test(setting) && setting.name.includes(filter.trim().toLowerCase())),
      restricted ? restriction(this.#app, 'settings', 'the admin role in all keyspaces', 'kv admin setting') : empty);
  }
}
