// The ring: where shards, slices and keys are, as far as the node that serves the page can tell.

import {getJson, locate} from '../api.js';
import {html, show, showOptions} from '../dom.js';
import {remember} from '../routes.js';
import {parseKey} from '../tuple.js';
import {Circle} from './circle.js';
import {membersOf, Model, SLICES} from './model.js';
import {Panels} from './panels.js';
import {describeMoves} from './words.js';

const TYPING_PAUSE_MILLIS = 200;
const SIZE_MIN = 240;
const NOTHING = {keyspace: '', key: '', node: '', shard: '', slice: ''};

export class Ring {
  #section;
  #colors;
  #fields;
  #model = null;
  #circle = null;
  #typing = 0;

  /** A `node`, a `shard`, a `slice`, or a `key` with its `keyspace` and later its `location` or an `error`. */
  #selection = {};

  constructor(section, {colors}) {
    this.#section = section;
    this.#colors = colors;
    const form = this.#find('form');
    this.#fields = form.elements;
    form.addEventListener('input', () => {
      clearTimeout(this.#typing);
      this.#typing = setTimeout(() => this.#selectKey(), TYPING_PAUSE_MILLIS);
    });
    form.addEventListener('submit', event => {
      event.preventDefault();
      this.#selectKey();
    });
    section.addEventListener('click', event => this.#click(event));
    this.#find('#circle').addEventListener('keydown', event => this.#press(event));
    this.#find('details').addEventListener('toggle', () => this.#render());
    new ResizeObserver(() => this.#render()).observe(this.#find('#circle'));
  }

  #find(selector) {
    return this.#section.querySelector(selector);
  }

  open(parameters) {
    const kind = ['node', 'shard', 'slice'].find(name => parameters.get(name));
    const key = parameters.get('key') ?? '';
    this.#fields.key.value = key;
    this.#selection = key ? {key, keyspace: parameters.get('keyspace')} : selectionOf(kind, parameters.get(kind));
    this.#render();
  }

  async refresh() {
    const model = new Model(await getJson('/api/ring'));
    const changed = model.epoch !== this.#model?.epoch;
    this.#model = model;
    showOptions(this.#fields.keyspace, model.keyspaces.map(({name}) => [name, name]));
    this.#render();
    if (this.#selection.key && (changed || !this.#selection.location)) {
      await this.#locate();
    }
  }

  #click(event) {
    const target = event.target.closest('[data-select]');
    if (target) {
      const [, kind, id] = /^(\w+)=(.*)$/s.exec(target.dataset.select);
      const selection = selectionOf(kind, id);
      this.#select(selection[kind] === this.#selection[kind] ? {} : selection, true);
    } else if (event.target.closest('#circle') && this.#circle) {
      const {left, top, width} = this.#find('#circle').getBoundingClientRect();
      const slice = this.#circle.sliceAt(event.clientX - left - width / 2, event.clientY - top - width / 2);
      this.#select(slice === null ? {} : {slice}, true);
    }
  }

  #press(event) {
    if (!this.#circle || event.altKey || event.ctrlKey || event.metaKey) {
      return;
    }
    const {slice, shard} = this.#focus();
    const from = slice ?? this.#model.shard(shard)?.first;
    const shards = this.#model.shards.filter(each => each.count > 0).sort((a, b) => a.first - b.first).map(each => each.id);
    const step = (values, value, by) => values.at(values.includes(value) ? (values.indexOf(value) + by) % values.length : 0);
    const slices = [...Array(SLICES).keys()];
    const selection = {
      ArrowRight: {slice: step(slices, from, 1)}, ArrowLeft: {slice: step(slices, from, -1)},
      PageDown: {slice: step(slices, from, 16)}, PageUp: {slice: step(slices, from, -16)},
      Home: {slice: 0}, End: {slice: SLICES - 1},
      ArrowDown: {shard: step(shards, shard, 1)}, ArrowUp: {shard: step(shards, shard, -1)},
      Escape: {},
    }[event.key];
    if (selection) {
      event.preventDefault();
      this.#select(selection, false);
    }
  }

  #select(selection, push) {
    clearTimeout(this.#typing);
    this.#selection = selection;
    remember({...NOTHING, ...selection}, {push});
    this.#render();
  }

  #selectKey() {
    const {keyspace, key} = this.#fields;
    this.#select(key.value ? {keyspace: keyspace.value, key: key.value} : {}, false);
    if (key.value && this.#model) {
      this.#locate();
    }
  }

  async #locate() {
    const selection = this.#selection;
    selection.keyspace ||= this.#fields.keyspace.value;
    if (this.#model.keyspaces.some(({name}) => name === selection.keyspace)) {
      this.#fields.keyspace.value = selection.keyspace;
    }
    try {
      Object.assign(selection, {location: await locate(selection.keyspace, parseKey(selection.key)), error: null});
    } catch (failure) {
      Object.assign(selection, {location: null, error: failure.message});
    }
    this.#render();
  }

  /** Returns what the drawing highlights. `nodes` are those that hold the selected key or shard. */
  #focus() {
    const model = this.#model;
    const {node, shard, slice, location} = this.#selection;
    const holders = placement => placement && membersOf(placement);
    if (location) {
      const replicas = location.shard === undefined ? holders(model.slices[location.slice]) : undefined;
      return {slice: location.slice, shard: location.shard, replicas, nodes: replicas ?? holders(model.shard(location.shard))};
    }
    if (model.slices[slice]) {
      return {slice, shard: model.shardOf(slice)?.id, replicas: holders(model.slices[slice])};
    }
    return model.shard(shard) ? {shard, nodes: holders(model.shard(shard))} : {node: model.node(node)?.id};
  }

  #render() {
    const model = this.#model;
    const formed = model?.shards.length > 0;
    show(this.#find('#ring-message'), formed ? '' : (model && 'This node has not joined a cluster yet.') ?? 'Loading…');
    this.#find('#ring-content').hidden = !formed;
    if (!formed || this.#section.hidden) {
      return;
    }
    const {error, key, location, node} = this.#selection;
    const panels = new Panels(model, this.#colors);
    const moves = describeMoves(model);
    this.#circle = new Circle(model, this.#colors, this.#focus(), Math.max(SIZE_MIN, this.#find('#circle').clientWidth));
    fill(this.#find('#circle'), [this.#circle.draw()]);
    // While a key is being located, the previous details stay, so that the panel does not flicker.
    if (error || location || !key) {
      fill(this.#find('#selection'), error ? [html('p', 'notice warning', error)] : panels.details(this.#selection));
    }
    show(this.#find('#services h2'), `What ${model.self} can serve`);
    fill(this.#find('#services div'), panels.services());
    fill(this.#find('#ring-nodes ul'), panels.nodes(node));
    fill(this.#find('#moves ul'), moves.map(text => html('li', '', text)));
    this.#find('#moves').hidden = moves.length === 0;
    this.#find('#legend .moving').hidden = moves.length === 0;
    fill(this.#find('details div'), this.#find('details').open ? panels.tables() : []);
  }
}

function selectionOf(kind, id) {
  return kind ? {[kind]: kind === 'node' ? id : Number(id)} : {};
}

/** Replaces the children if they differ, so that animations and screen readers do not start over. Keeps the focus. */
function fill(parent, children) {
  if (children.length !== parent.children.length || children.some((child, i) => !child.isEqualNode(parent.children[i]))) {
    const focused = parent.contains(document.activeElement) && document.activeElement.dataset.select;
    parent.replaceChildren(...children);
    if (focused) {
      ([...parent.querySelectorAll('button')].find(button => button.dataset.select === focused) ?? parent).focus({preventScroll: true});
    }
  }
}
