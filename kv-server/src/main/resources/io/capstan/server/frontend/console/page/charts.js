// Small line charts. The lines scale to the page width; the labels do not.

import {each, html, set, show, svg} from './dom.js';

const HEIGHT = 100;

export class Chart {
  #top = html('span', 'top');
  #svg;
  #lines = svg('g', {});
  #format;

  /** Creates a chart with a title. `format` converts a value to text. */
  constructor(parent, title, format) {
    this.#format = format;
    this.#svg = svg('svg', {preserveAspectRatio: 'none', 'aria-hidden': true});
    for (const y of [0, HEIGHT / 2, HEIGHT]) {
      this.#svg.append(svg('path', {class: 'grid', d: `M0 ${y}H1000`}));
    }
    this.#svg.append(this.#lines);
    parent.classList.add('chart');
    parent.append(
      html('h3', '', title), this.#top, this.#svg,
      html('span', 'from', '5 minutes ago'), html('span', 'to', 'now'));
  }

  /** Draws lines, each given as a color class and values, oldest first. A null value is a gap. */
  update(lines) {
    const top = roundUp(Math.max(0, ...lines.flatMap(line => line.values)));
    const steps = Math.max(2, ...lines.map(line => line.values.length)) - 1;
    show(this.#top, top === 0 ? '' : this.#format(top));
    set(this.#svg, {viewBox: `0 -2 ${steps} ${HEIGHT + 4}`});
    each(this.#lines, lines, () => svg('path', {}), (path, line) => {
      set(path, {class: `line ${line.color}`, d: draw(line.values, top || 1)});
    });
  }
}

function draw(values, top) {
  let pen = 'M';
  return values.map((value, i) => {
    if (value === null) {
      pen = 'M';
      return '';
    }
    const point = `${pen}${i} ${(HEIGHT * (1 - value / top)).toFixed(1)}`;
    const dot = pen === 'M' ? 'h0' : ''; // Makes an isolated point visible.
    pen = 'L';
    return point + dot;
  }).join('');
}

/** Rounds up to one of 1, 2, 5, 10, 20, … */
function roundUp(value) {
  if (value <= 0) {
    return 0;
  }
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(factor => factor * power).find(bound => bound >= value * 0.9999);
}
