// The ring of slices: each has the color of the node that holds its first replica.

import {each, html, set, show, showName, svg} from './dom.js';

const INNER = 66;
const OUTER = 92;
const MARK = 98;

export class Ring {
  #colors;
  #readout;
  #holders;
  #svg = svg('svg', {
    viewBox: '-100 -100 200 200', tabindex: 0, role: 'listbox',
    'aria-label': 'Slices; use the arrow keys to move between them',
  });
  #slices = [];
  #shown = [];
  #chosen = -1;
  #node = null;

  constructor(section, app) {
    this.#colors = app.colors;
    this.#readout = section.querySelector('#slice');
    this.#holders = section.querySelector('#holders');
    this.middle = svg('text', {class: 'middle', y: -2});
    this.below = svg('text', {class: 'below', y: 14});
    this.#svg.append(this.middle, this.below);
    this.#svg.addEventListener('keydown', event => this.#key(event));
    this.#svg.addEventListener('focus', () => this.#choose(Math.max(0, this.#chosen)));
    for (const kind of ['pointerover', 'click']) {
      this.#svg.addEventListener(kind, event => {
        if (event.target.dataset.slice) {
          this.#choose(Number(event.target.dataset.slice));
        }
      });
    }
    section.querySelector('#circle').append(this.#svg);
  }

  refresh({slices, nodes, moves_left: movesLeft}) {
    if (this.#slices.length !== slices.length) {
      this.#build(slices.length);
    }
    this.#shown = slices;
    slices.forEach((slice, i) => this.#color(this.#slices[i], slice));
    show(this.middle, slices.length === 0 ? 'no slices yet' : `${slices.length} slices`);
    show(this.below, movesLeft === 0 ? 'no pending moves' : `pending moves: ${movesLeft}`);
    const count = new Map();
    slices.forEach(slice => count.set(slice.replicas[0], (count.get(slice.replicas[0]) ?? 0) + 1));
    each(this.#holders, nodes, () => this.#holder(), (item, node) => {
      const button = item.firstElementChild;
      button.dataset.node = node.id;
      set(button, {'aria-pressed': this.#node === node.id});
      showName(button, `${node.id}: ${count.get(node.id) ?? 0}`, this.#colors.of(node.id));
    });
    this.#showReadout();
  }

  #build(count) {
    this.#slices.forEach(({group}) => group.remove());
    this.#slices = Array.from({length: count}, (_, i) => {
      const from = (i / count) * 2 * Math.PI;
      const to = ((i + 1) / count) * 2 * Math.PI;
      const group = svg('g', {id: `slice-${i}`, role: 'option'});
      const area = svg('path', {d: sector(INNER, OUTER, from, to), 'data-slice': i});
      const mark = svg('path', {d: sector(OUTER + 2, MARK, from, to), class: 'mark'});
      group.append(area, mark);
      this.#svg.append(group);
      return {group, area, mark};
    });
  }

  #color({group, area, mark}, slice) {
    const held = [...slice.replicas, ...slice.next_replicas].includes(this.#node);
    const dim = this.#node !== null && !held ? ' dim' : '';
    set(area, {class: `slice ${this.#colors.of(slice.replicas[0])}${dim}`});
    set(mark, {visibility: moves(slice) ? 'visible' : 'hidden'});
    set(group, {'aria-label': describe(slice, this.#shown.indexOf(slice))});
  }

  #holder() {
    const button = html('button');
    button.type = 'button';
    button.title = 'Shows only the slices that have a replica on this node';
    button.addEventListener('click', () => {
      this.#node = this.#node === button.dataset.node ? null : button.dataset.node;
      this.#shown.forEach((slice, i) => this.#color(this.#slices[i], slice));
      for (const other of this.#holders.querySelectorAll('button')) {
        set(other, {'aria-pressed': this.#node === other.dataset.node});
      }
    });
    return html('li', '', button);
  }

  #key(event) {
    const count = this.#slices.length;
    const next = {
      ArrowRight: this.#chosen + 1, ArrowDown: this.#chosen + 1,
      ArrowLeft: this.#chosen - 1, ArrowUp: this.#chosen - 1,
      PageDown: this.#chosen + 16, PageUp: this.#chosen - 16,
      Home: 0, End: count - 1,
    }[event.key];
    if (next !== undefined && count > 0) {
      event.preventDefault();
      this.#choose((next + count) % count);
    }
  }

  #choose(number) {
    this.#slices[this.#chosen]?.group.removeAttribute('aria-selected');
    this.#chosen = number;
    const group = this.#slices[number]?.group;
    if (group) {
      set(group, {'aria-selected': true});
      set(this.#svg, {'aria-activedescendant': group.id});
      this.#svg.append(group); // Drawn last, so that its neighbors do not cover its outline.
    }
    this.#showReadout();
  }

  #showReadout() {
    const slice = this.#shown[this.#chosen];
    const marks = this.#shown.some(moves) ? ' Marked slices have a pending move.' : '';
    show(this.#readout, slice
      ? `${describe(slice, this.#chosen)}.`
      : `The color shows which node has the first replica. Select a slice to see all its replicas.${marks}`);
  }
}

function moves(slice) {
  return slice.next_replicas.length > 0 || slice.planned_replicas.length > 0;
}

function describe(slice, number) {
  const end = slice.planned_replicas.length > 0 ? slice.planned_replicas : slice.next_replicas;
  const held = `Slice ${number} is on ${slice.replicas.join(', ')}`;
  return moves(slice) ? `${held}, and is moving to ${end.join(', ')}` : held;
}

function sector(inner, outer, from, to) {
  const at = (radius, angle) =>
    `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  return `M${at(outer, from)}A${outer} ${outer} 0 0 1 ${at(outer, to)}`
    + `L${at(inner, to)}A${inner} ${inner} 0 0 0 ${at(inner, from)}Z`;
}
