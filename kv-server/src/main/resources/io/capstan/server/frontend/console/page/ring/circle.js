// The drawing of the ring. From the outside in, it has the STRONG shards with their replicas, the scale
// of slices, one track of EVENTUAL replicas for each node, and the network.

import {isMoving, membersOf, rangeOf, roleOf, runsOf, SLICES} from './model.js';
import {drawNetwork} from './network.js';
import {chip, classes, curvedText, point, ray, sector, shape, TURN} from './shapes.js';
import {describeReplica, describeShard, SHARD_STATES} from './words.js';

/** The drawing has the size of its panel, so that text keeps its size. These are the lengths that differ. */
const WIDE = {margin: 22, band: 42, scale: 24, track: 28, regionGap: 5, chip: 12, opening: 0.36, letter: 6.6, step: 16};
const NARROW = {margin: 16, band: 30, scale: 17, track: 14, regionGap: 2, chip: 9, opening: 0.56, letter: 5.8, step: 32};
const NARROW_BELOW = 520;

/** The least share of the radius that remains for the network. */
const CENTER = 0.38;
const TRACK_LABEL_MIN = 7.5;
const CHIP_MIN = 8;
const CHIP_SPACING = 2.25;
const RIM = 3;
const MARKS = {joining: '+', planned: '+', leaving: '−'};

export class Circle {
  #model;
  #colors;
  #focus;
  #size;
  #sizes;
  #outer;
  #inner;
  #tracksOuter;
  #pitch;

  /**
   * Lays out a drawing that is `size` pixels wide. `focus` is what to highlight: a `node`, or else any of
   * a `shard`, a `slice` and the slice's `replicas`.
   */
  constructor(model, colors, focus, size) {
    this.#model = model;
    this.#colors = colors;
    this.#focus = focus;
    this.#size = size;
    this.#sizes = size < NARROW_BELOW ? NARROW : WIDE;
    const {margin, band, scale, track, regionGap} = this.#sizes;
    this.#outer = size / 2 - margin;
    this.#inner = this.#outer - band;
    this.#tracksOuter = this.#inner - scale;
    const room = this.#tracksOuter - (CENTER * size) / 2 - regionGap * (model.regions.length - 1);
    this.#pitch = Math.min(track, room / model.nodes.length);
  }

  /** Returns the angle at which a slice begins. The opening at the top holds the labels. */
  #angle(slice) {
    const {opening} = this.#sizes;
    return opening / 2 + (slice / SLICES) * (TURN - opening);
  }

  #sector(inner, outer, {first, count}, inset = 0) {
    return sector(inner, outer, this.#angle(first) + inset, this.#angle(first + count) - inset);
  }

  /** Returns the inner and outer radius of a node's track. */
  #track(node) {
    const {nodes, regions} = this.#model;
    const outer = this.#tracksOuter - nodes.indexOf(node) * this.#pitch - regions.indexOf(node.region) * this.#sizes.regionGap;
    return [outer - this.#pitch * 0.86, outer];
  }

  get #center() {
    return this.#track(this.#model.nodes.at(-1))[0];
  }

  /** Returns the slice at a position relative to the center, or null if the scale and the tracks are not there. */
  sliceAt(x, y) {
    const {opening} = this.#sizes;
    const slice = Math.floor((((Math.atan2(x, -y) + TURN) % TURN - opening / 2) / (TURN - opening)) * SLICES);
    const radius = Math.hypot(x, y);
    return radius >= this.#center && radius <= this.#inner && slice >= 0 && slice < SLICES ? slice : null;
  }

  draw() {
    const size = this.#size;
    const {nodes, shards, migrations} = this.#model;
    const placed = shards.filter(shard => shard.count > 0);
    return shape('svg', {viewBox: `${-size / 2} ${-size / 2} ${size} ${size}`, class: this.#sizes === NARROW ? 'narrow' : 'wide', 'aria-hidden': true},
      shape('defs', {}, hatching('ring-unknown'), hatching('ring-leaderless')),
      ...nodes.map(node => this.#drawTrack(node)),
      this.#drawScale(),
      ...placed.map(shard => this.#drawShard(shard)),
      ...migrations.map(migration => shape('path', {class: 'migration', d: this.#sector(this.#inner, this.#outer, migration)})),
      this.#focus.slice !== undefined && this.#drawNeedle(this.#focus.slice),
      ...placed.map(shard => this.#drawReplicas(shard)),
      drawNetwork(this.#model, this.#colors, this.#focus, this.#center));
  }

  #drawScale() {
    const {step, scale} = this.#sizes;
    const middle = this.#inner - scale / 2;
    const borders = Array.from({length: SLICES - 1}, (_, i) => ray(this.#center, this.#tracksOuter, this.#angle(i + 1)));
    const covered = slice => Math.abs(this.#angle(slice) - this.#angle(this.#focus.slice)) * middle < 32;
    const numbers = [...Array.from({length: SLICES / step}, (_, i) => i * step), SLICES - 1].filter(slice => !covered(slice)).map(slice => {
      const ends = {0: 4, [SLICES - 1]: -11}[slice] ?? 0;
      return curvedText(`ring-slice-${slice}`, String(slice), middle, this.#angle(slice + 0.5) + ends / middle, 'number');
    });
    return shape('g', {class: 'scale'},
      shape('path', {class: 'borders', d: borders.join('')}),
      ...numbers,
      shape('text', {class: 'mode', y: -(this.#inner + this.#outer) / 2}, 'STRONG'),
      shape('text', {class: 'mode', y: -middle + 1}, 'EVENTUAL'));
  }

  #drawTrack(node) {
    const [inner, outer] = this.#track(node);
    const runs = runsOf(this.#model.slices.map(slice => roleOf(slice, node.id)));
    const focus = this.#focus;
    const dim = focus.node ? focus.node !== node.id && 'faint' : focus.shard !== undefined && focus.slice === undefined && 'dim';
    const thin = (outer - inner) * 0.32;
    const cells = role => runs.filter(run => run.value === role)
      .map(run => (role === 'joining' || role === 'planned' ? this.#sector(inner + thin, outer - thin, run) : this.#sector(inner, outer, run)));
    return shape('g', {class: classes('track', this.#colors.of(node.id), !node.responds && 'silent', dim)},
      shape('path', {class: 'empty', d: this.#sector(inner, outer, {first: 0, count: SLICES})}),
      ...[...new Set(runs.map(run => run.value))].map(role => shape('path', {class: role, d: cells(role).join('')})),
      this.#pitch >= TRACK_LABEL_MIN && shape('text',
        {y: -(inner + outer) / 2, 'font-size': Math.min(this.#sizes.chip, this.#pitch), 'data-select': `node=${node.id}`},
        this.#model.label(node.id)));
  }

  #isDim(shard) {
    const {node, shard: id, slice} = this.#focus;
    return node ? !membersOf(shard).includes(node) : id !== undefined && slice === undefined && id !== shard.id;
  }

  #drawShard(shard) {
    const led = shard.state === 'led';
    const radius = this.#outer + this.#sizes.margin / 2;
    const room = (this.#angle(shard.count) - this.#angle(0)) * radius - 4;
    const title = this.#titles(shard).find(text => text.length * this.#sizes.letter <= room);
    const className = classes('shard', led ? this.#colors.of(shard.leader) : 'leaderless',
      this.#isDim(shard) && 'dim', this.#focus.shard === shard.id && 'selected');
    const inset = Math.min(2, room / 8 + 0.5) / this.#outer;
    return shape('g', {class: className, 'data-select': `shard=${shard.id}`},
      shape('title', {}, `Shard ${shard.id}, slices ${rangeOf(shard)}. ${describeShard(this.#model, shard)}`),
      shape('path', {class: 'band', d: this.#sector(this.#inner, this.#outer, shard, inset)}),
      led && shape('path', {class: 'rim', d: this.#sector(this.#outer - RIM, this.#outer, shard, inset)}),
      title && curvedText(`ring-shard-${shard.id}`, title, radius, this.#angle(shard.first + shard.count / 2), 'title'));
  }

  /** Returns the possible titles of a shard, longest first. */
  #titles(shard) {
    const migration = this.#model.migrations.find(({source, switched}) => source === shard.id && !switched);
    const name = `shard ${shard.id}`;
    if (shard.state !== 'led') {
      return [`${name}: ${SHARD_STATES[shard.state]}`, `${name} ✕`, `${shard.id} ✕`, '✕'];
    }
    return [
      migration && `${name}: ${rangeOf(migration)} → shard ${migration.target}`, migration && `${shard.id} → ${migration.target}`,
      isMoving(shard) && `${name}: moving`, name, String(shard.id),
    ].filter(Boolean);
  }

  /** Draws all replicas of a shard if they fit, or else only its leader. */
  #drawReplicas(shard) {
    const model = this.#model;
    const distance = (this.#inner + this.#outer) / 2 - 2;
    const room = (this.#angle(shard.count) - this.#angle(0)) * distance - 6;
    const fits = count => room >= count * CHIP_SPACING * CHIP_MIN;
    const leader = shard.state === 'led' ? shard.leader : null;
    const all = model.nodes.map(node => node.id).filter(id => roleOf(shard, id) || id === leader);
    const shown = fits(all.length) ? all : all.filter(id => id === leader && fits(1));
    const radius = Math.min(this.#sizes.chip, room / shown.length / CHIP_SPACING);
    const step = Math.min(2.8 * radius, room / shown.length) / distance;
    const middle = this.#angle(shard.first + shard.count / 2);
    return shape('g', {class: classes('replicas', this.#isDim(shard) && 'dim'), 'data-select': `shard=${shard.id}`}, ...shown.map((id, i) => {
      const role = roleOf(shard, id);
      const silent = !model.responds(id);
      const stopped = shard.reports.some(report => report.node === id && report.stopped);
      const mark = (silent && '?') || (stopped && '✕') || (id === leader && '★') || MARKS[role];
      const symbol = chip({distance, angle: middle + (i - (shown.length - 1) / 2) * step, radius}, model.label(id),
        classes(this.#colors.of(id), role, id === leader && 'leader', silent && 'silent'), mark);
      symbol.append(shape('title', {}, `${id}: ${describeReplica(model, shard, id)}`));
      return symbol;
    }));
  }

  #drawNeedle(slice) {
    const {shard, replicas} = this.#focus;
    const angle = this.#angle(slice + 0.5);
    const middle = this.#inner - this.#sizes.scale / 2;
    const dots = this.#model.nodes.filter(node => replicas?.includes(node.id)).map(node => {
      const [inner, outer] = this.#track(node);
      const [cx, cy] = point((inner + outer) / 2, angle);
      return shape('circle', {cx, cy, r: Math.min(5.5, this.#pitch / 2)});
    });
    // The shard of a pinned key may be elsewhere on the ring.
    const inShard = shard === this.#model.shardOf(slice)?.id;
    const d = ray(replicas ? this.#center - 3 : middle, inShard ? this.#outer : middle, angle);
    return shape('g', {class: 'needle'},
      shape('path', {class: 'halo', d}), shape('path', {d}), ...dots,
      shape('g', {transform: `translate(${point(middle, angle)})`},
        shape('rect', {x: -16, y: -9, width: 32, height: 18, rx: 9}), shape('text', {}, String(slice))));
  }
}

function hatching(id) {
  return shape('pattern', {id, width: 5, height: 5, patternUnits: 'userSpaceOnUse', patternTransform: 'rotate(45)'},
    shape('rect', {width: 5, height: 5}), shape('path', {d: 'M2.5 0V5'}));
}
