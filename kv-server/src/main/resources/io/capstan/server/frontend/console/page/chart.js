// A line chart of the last minutes. Its legend has the latest values, or those under the pointer.

import uPlot from '/console/uplot/uPlot.esm.js';
import {html, patch, set} from './dom.js';
import {clock} from './format.js';
import {named} from './widgets.js';

const HEIGHT = 124;
const FONT = '11px system-ui, sans-serif';

export class Chart {
  #options;
  #area = html('div', 'plot');
  #time = html('span', 'hint');
  #legend = html('ul', 'legend');
  #plot = null;
  #lines = [];

  /** The options are the `title`, the `format` of values, the `least` top of the axis, and `wide` for long labels. */
  constructor(parent, options) {
    this.#options = options;
    set(this.#area, {'aria-hidden': true});
    parent.append(html('section', 'panel chart', html('header', '', html('h3', '', options.title), this.#time), this.#area, this.#legend));
    new ResizeObserver(() => this.#area.clientWidth > 0 && this.#plot?.setSize(this.#size())).observe(this.#area);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#plot?.redraw(false, true));
  }

  /** Draws lines, each with a `name`, a `color` class, and `values` for the `times`, in seconds since 1970. Null is a gap. */
  update(times, lines) {
    const identity = all => JSON.stringify(all.map(({name, color}) => [name, color]));
    const same = this.#plot && identity(lines) === identity(this.#lines);
    const data = [times, ...lines.map(line => line.values)];
    this.#lines = lines;
    this.#showLegend(same ? this.#plot.cursor.idx : null);
    if (same) {
      this.#plot.setData(data);
    } else {
      this.#plot?.destroy();
      this.#plot = new uPlot(this.#configuration(), data, this.#area);
    }
  }

  #size() {
    return {width: this.#area.clientWidth, height: HEIGHT};
  }

  #configuration() {
    const {format, least, wide} = this.#options;
    const variable = name => () => getComputedStyle(this.#area).getPropertyValue(name);
    const axis = {stroke: variable('--muted'), font: FONT, ticks: {show: false}, gap: 4};
    const colors = [...this.#legend.querySelectorAll('.swatch')].map(swatch => getComputedStyle(swatch).getPropertyValue('--color'));
    return {
      ...this.#size(),
      padding: [8, 12, 0, 0],
      legend: {show: false},
      cursor: {y: false, drag: {x: false}, sync: {key: 'charts'}},
      scales: {y: {range: (plot, min, max) => [0, Math.max(least, 1.1 * (max ?? 0))]}},
      axes: [
        {...axis, size: 22, gap: 8, grid: {show: false}, incrs: [60, 120], values: (plot, times) => times.map(time => new Date(time * 1000).toTimeString().slice(0, 5))},
        {...axis, size: wide ? 64 : 48, space: 26, grid: {stroke: variable('--line'), width: 1},
          values: (plot, values) => values.map(value => (value === 0 ? '0' : format(value)))},
      ],
      series: [{}, ...colors.map(stroke => ({stroke, width: 1.5, points: {show: false, size: 4, fill: stroke, filter: isolatedPoints}}))],
      hooks: {setCursor: [plot => this.#showLegend(plot.cursor.idx)]},
    };
  }

  #showLegend(index) {
    const pointed = Number.isInteger(index) && this.#plot;
    patch(this.#time, pointed ? clock(this.#plot.data[0][index] * 1000) : '');
    const items = this.#lines.map(({name, color, values}) => (
      html('li', '', named(name, color), ' ', html('b', '', this.#options.format(values.at(pointed ? index : -1))))));
    patch(this.#legend, ...(items.length > 0 ? items : [html('li', '', 'Nothing in the last five minutes')]));
  }
}

/** Returns the indexes of the values between two gaps, which a line would not show. */
function isolatedPoints(plot, series) {
  const values = plot.data[series];
  return [...values.keys()].filter(i => values[i] !== null && (values[i - 1] ?? values[i + 1] ?? null) === null);
}
