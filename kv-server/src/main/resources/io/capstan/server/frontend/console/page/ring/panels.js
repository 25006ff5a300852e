// The text beside and below the ring's drawing. Each function returns the content of one panel.

import {html, set} from '../dom.js';
import {list, plural} from '../format.js';
import {membersOf, rangeOf, roleOf, runsOf, SLICES} from './model.js';
import {describeLinks, describeReplica, describeShard, listReplicas, SHARD_STATES} from './words.js';

export class Panels {
  #model;
  #colors;

  constructor(model, colors) {
    this.#model = model;
    this.#colors = colors;
  }

  /** Describes the selection: a `node`, a `shard`, a `slice`, or the `location` of a key. */
  details({node, shard, slice, location}) {
    const model = this.#model;
    if (location) {
      return this.#key(location);
    }
    if (node !== undefined) {
      return model.node(node) ? this.#node(model.node(node)) : [html('p', 'muted', `The cluster has no node ${node}.`)];
    }
    if (shard !== undefined) {
      return model.shard(shard) ? this.#shard(model.shard(shard)) : [html('p', 'muted', 'The cluster has no such shard.')];
    }
    if (slice !== undefined) {
      return model.slices[slice] ? this.#slice(slice) : [html('p', 'muted', `Slices have the numbers 0 to ${SLICES - 1}.`)];
    }
    return [html('p', 'hint', 'Type a key, or select a node, shard or slice.')];
  }

  #key({slice, shard: id, pinned, hash_tags: hashTags}) {
    const model = this.#model;
    const shard = model.shard(id);
    const title = html('h3', '', selector('slice', slice, `Slice ${slice}`), ...(id === undefined ? [] : [' in ', selector('shard', id, `shard ${id}`)]));
    const notes = [
      hashTags && 'If the key has a {hash tag}, only the tag decides its slice.',
      pinned && 'The keyspace is pinned, so its rows do not follow splits.',
      id === undefined ? this.#quorums(model.slices[slice]) : shard && shard.state !== 'led' && describeShard(model, shard),
    ];
    const placement = id === undefined ? model.slices[slice] : shard;
    return [title, ...(placement ? [this.#replicas(placement)] : []), html('p', 'hint', notes.filter(Boolean).join(' '))];
  }

  #quorums(slice) {
    const missing = this.#model.sliceServices().filter(([, serves]) => !serves(slice)).map(([name]) => name[0].toLowerCase() + name.slice(1));
    return missing.length > 0 ? `Too few replicas respond for ${list(missing)}.` : 'The keyspace is EVENTUAL, so no replica leads.';
  }

  #slice(slice) {
    const model = this.#model;
    const shard = model.shardOf(slice);
    return [
      html('h3', '', `Slice ${slice}`),
      ...(shard ? [html('p', 'hint', 'STRONG rows are in ', selector('shard', shard.id, `shard ${shard.id}`), ':'), this.#replicas(shard)] : []),
      html('p', 'hint', 'EVENTUAL rows:'), this.#replicas(model.slices[slice]),
    ];
  }

  #shard(shard) {
    return [
      html('h3', '', `Shard ${shard.id}`, html('span', 'muted', shard.count > 0 ? ` slices ${rangeOf(shard)}` : ' no slices')),
      this.#replicas(shard), html('p', 'hint', describeShard(this.#model, shard)),
    ];
  }

  #node(node) {
    return [
      html('h3', '', this.#name(node.id)),
      html('dl', '', ...this.#facts(node).flatMap(([term, text]) => [html('dt', '', term), html('dd', '', text)])),
    ];
  }

  #facts(node) {
    const {shards, slices, self} = this.#model;
    const ids = matches => shards.filter(matches).map(shard => shard.id).join(', ') || 'None';
    const count = roles => slices.filter(slice => roles.includes(roleOf(slice, node.id))).length;
    const incoming = count(['joining', 'planned']);
    return [
      ['Location', [node.region, node.zone, node.address].filter(Boolean).join(' · ')],
      ['Links', node.responds ? describeLinks(node) : `${self} gets no response from it`],
      ['Holds shards', ids(shard => shard.replicas.includes(node.id))],
      ['Leads shards', node.responds ? ids(shard => shard.state === 'led' && shard.leader === node.id) : 'Unknown'],
      ['EVENTUAL', plural(count(['held', 'leaving']), 'slice') + (incoming > 0 ? `, and ${incoming} to come` : '')],
    ];
  }

  #replicas(placement) {
    return html('ul', 'holders', ...membersOf(placement).map(id => {
      const state = describeReplica(this.#model, placement, id);
      return html('li', '', selector('node', id, this.#name(id)), html('span', 'muted', this.#model.node(id)?.region ?? ''),
        html('span', /^(no response|stopped)/.test(state) ? 'state bad' : 'state', state.startsWith('leader') ? `★ ${state}` : state));
    }));
  }

  #name(id) {
    const label = this.#model.label(id);
    return html('span', 'name', html('span', `swatch ${this.#colors.of(id)}`), label === id ? id : `${label}: ${id}`);
  }

  /** Shows for each kind of request how much of the ring the nodes in reach can serve. */
  services() {
    const model = this.#model;
    const group = (title, services, placements, noun) => [
      html('h3', '', title),
      html('ul', '', ...services.map(([name, serves]) => {
        const served = placements.filter(serves).length;
        const all = placements.length;
        const [tone, text] = (served === all && ['good', '✓ all keys']) || (served === 0 && ['bad', '✕ no keys'])
          || ['warning', `${served} of ${plural(all, noun)}`];
        return html('li', '', html('span', '', name), html('span', `badge ${tone}`, text));
      })),
    ];
    return [
      ...group('STRONG keyspaces', model.shardServices(), model.shards.filter(shard => shard.serving), 'shard'),
      ...group('EVENTUAL keyspaces', model.sliceServices(), model.slices, 'slice'),
    ];
  }

  nodes(selected) {
    const {regions, nodes} = this.#model;
    return regions.map(region => html('li', '', ...(region ? [html('span', 'muted', region)] : []),
      html('span', '', ...nodes.filter(node => node.region === region).map(({id, responds}) => {
        const button = selector('node', id, this.#name(id), responds ? '' : html('span', 'state bad', ' no response'));
        set(button, {'aria-pressed': id === selected});
        return button;
      }))));
  }

  /** Returns everything in the drawing as tables. Slices with the same replicas share a row. */
  tables() {
    const model = this.#model;
    const holders = model.slices.map(slice => listReplicas(model, {...slice, replicas: [...slice.replicas].sort()}));
    const runs = runsOf(holders);
    return [
      table('Nodes', ['Node', ...this.#facts(model.nodes[0]).map(([term]) => term)],
        model.nodes.map(node => [selector('node', node.id, this.#name(node.id)), ...this.#facts(node).map(([, text]) => text)])),
      table('Shards of the STRONG keyspaces', ['Shard', 'Slices', 'Leader', 'Replicas'], model.shards.map(shard => [
        selector('shard', shard.id, `Shard ${shard.id}`), rangeOf(shard), SHARD_STATES[shard.state] ?? shard.leader, listReplicas(model, shard)])),
      table('Slices of the EVENTUAL keyspaces', ['Replicas', 'Slices'],
        [...new Set(holders)].sort().map(text => [text, runs.filter(run => run.value === text).map(rangeOf).join(', ')])),
    ];
  }
}

/** Returns a button that selects a node, shard or slice. */
function selector(kind, id, ...content) {
  const button = html('button', '', ...content);
  set(button, {type: 'button', 'data-select': `${kind}=${id}`});
  return button;
}

function table(caption, titles, rows) {
  const cell = (tag, attributes, content) => {
    const element = html(tag, '', content);
    set(element, attributes);
    return element;
  };
  return html('table', 'cards', html('caption', '', caption),
    html('thead', '', html('tr', '', ...titles.map(title => cell('th', {scope: 'col'}, title)))),
    html('tbody', '', ...rows.map(([head, ...others]) => html('tr', '',
      cell('th', {scope: 'row'}, head), ...others.map((content, i) => cell('td', {'data-title': titles[i + 1]}, content))))));
}
