// The long operations that the nodes are running, and the snapshots that clients hold.

import {html, show} from '../dom.js';
import {age, bytes, count, percent, plural} from '../format.js';
import {Table} from '../table.js';
import {meter, missingText, muted, named, restriction} from '../widgets.js';

const REPORT_MILLIS = 3000;

const amount = (value, unit) => (unit === 'bytes' ? bytes(value) : `${count(value)} ${unit}`);

function operationColumns(colors) {
  return [
    {title: 'Operation', cell: ({kind, subject}) => `${kind}: ${subject}`},
    {title: 'Node', kind: 'id', cell: ({node}) => named(node, colors.of(node))},
    {title: 'Done', kind: 'number', cell: ({done, total, unit}) => `${amount(done, unit)}${total > 0 ? ` of about ${amount(total, unit)}` : ''}`},
    {title: 'Progress', kind: 'number', cell: ({done, total}) => (total > 0 ? meter(done / total, percent(Math.min(1, done / total))) : muted('unknown'))},
    {title: 'Time left', kind: 'number', cell: ({millis_left: left}) => (left === undefined ? muted('unknown') : age(left))},
  ];
}

const SNAPSHOT_COLUMNS = [
  {title: 'ID', kind: 'id', cell: snapshot => html('code', '', snapshot.id)},
  {title: 'Keyspaces', cell: snapshot => snapshot.keyspaces.join(', ') || muted('unknown')},
  {title: 'Owner', cell: snapshot => snapshot.owner || muted('–')},
  {title: 'Nodes', cell: snapshot => snapshot.nodes.join(', ')},
  {title: 'Age', kind: 'number', cell: snapshot => age(snapshot.age_millis)},
  {title: 'Expires in', kind: 'number', cell: snapshot => age(snapshot.left_millis)},
];

export class Operations {
  #section;
  #app;
  #operations;
  #snapshots;

  constructor(section, app) {
    this.#section = section;
    this.#app = app;
    this.#operations = new Table(section.querySelector('#long-operations'), {
      columns: operationColumns(app.colors), key: ({node, kind, subject}) => `${node} ${kind} ${subject}`, cards: true,
    });
    this.#snapshots = new Table(section.querySelector('#snapshots'), {columns: SNAPSHOT_COLUMNS, key: ({id}) => id, cards: true, limit: 50});
  }

  async refresh(cluster) {
    const {nodes, moves_left: moves, migrations} = cluster;
    const planned = moves + migrations.length > 0
      ? ` The cluster has yet to finish ${plural(moves, 'replica move')} and ${plural(migrations.length, 'migration')} between shards.` : '';
    show(this.#section.querySelector('#long-operations > .hint'), `Moves, splits, merges, snapshot transfers, rebuilds and requested compactions.${planned}`);
    this.#operations.update(nodes.flatMap(({id, operations = []}) => operations.map(each => ({...each, node: id}))), 'No node reports a long operation.');
    const report = await this.#app.read('/api/snapshots', REPORT_MILLIS);
    show(this.#section.querySelector('.notice'), missingText(report, cluster));
    this.#snapshots.update([...report.snapshots ?? []].sort((a, b) => b.age_millis - a.age_millis), report.restricted
      ? restriction(this.#app, 'snapshots', 'the admin role in all keyspaces', 'kv admin snapshot list') : 'No node reports a held snapshot.');
  }
}
