// A diagram of a receipt: the way to the serving node, the replicas it contacted, and which of them responded.

import {each, set, show, svg} from '../dom.js';
import {outcome} from './words.js';

const WIDTH = 360;
const TOP = 34;
const BOTTOM = 128;
const CLIENT_EDGE = 44;
const HOP = 98;
const RADIUS = 15;
const CHARACTER_WIDTH = 6.6;
const SINGLE_ROW_MAX = 4;

export class Picture {
  #colors;
  #svg = svg('svg', {viewBox: `0 0 ${WIDTH} 190`, role: 'img'});
  #others = svg('g', {});
  #served = svg('g', {class: 'served'});
  #hop = svg('g', {class: 'hop'});
  #route = svg('path', {});
  #client = svg('text', {class: 'client'});
  #parent;

  constructor(parent, colors) {
    this.#parent = parent;
    this.#colors = colors;
    const arrow = svg('g', {class: 'counted'});
    arrow.append(this.#route);
    this.#hop.append(
      svg('circle', {cx: HOP, cy: TOP, r: RADIUS}),
      svg('text', {x: HOP, y: TOP - RADIUS - 5, class: 'id'}),
      svg('text', {x: HOP, y: TOP + RADIUS + 14, class: 'note'}));
    this.#hop.lastElementChild.textContent = 'forwarded';
    this.#served.append(
      svg('circle', {cx: WIDTH / 2, cy: TOP, r: RADIUS}),
      svg('text', {x: WIDTH / 2 + RADIUS + 8, y: TOP - 2}),
      svg('text', {x: WIDTH / 2 + RADIUS + 8, y: TOP + 12, class: 'note'}),
      arrow);
    this.#client.textContent = 'client';
    this.#svg.append(this.#others, this.#served, this.#hop, this.#client);
  }

  /** Shows how a request was served. */
  update(answer, links) {
    const others = answer.holders
      .filter(node => node !== answer.node)
      .sort()
      .map(node => ({node, ...part(node, answer, links)}));
    const [circle, name, note] = this.#served.children;
    set(circle, {class: this.#colors.of(answer.node)});
    show(name, answer.node + role(answer));
    show(note, noteOf(answer));
    set(this.#served, {visibility: 'visible'});
    set(this.#client, {x: 20, y: TOP + 4});
    const forwarded = answer.receivedBy !== answer.node;
    this.#showHop(forwarded ? answer.receivedBy : null);
    const server = answer.node + role(answer);
    this.#draw(others, forwarded ? `${answer.receivedBy} forwarded the request to ${server}` : `${server} received the request`);
  }

  /** Shows the node that forwarded the request, if any, between the client and the serving node. */
  #showHop(node) {
    const arrow = (from, center) => `M${from} ${TOP}H${center - RADIUS - 6}m-7 -5l7 5l-7 5`;
    set(this.#route, {d: node ? arrow(CLIENT_EDGE, HOP) + arrow(HOP + RADIUS + 4, WIDTH / 2) : arrow(CLIENT_EDGE, WIDTH / 2)});
    set(this.#hop, {visibility: node ? 'visible' : 'hidden'});
    if (node) {
      const [circle, name] = this.#hop.children;
      set(circle, {class: this.#colors.of(node)});
      show(name, node);
    }
  }

  /** Shows the responses of several nodes that were queried separately. */
  compare(answers) {
    this.#showHop(null);
    set(this.#served, {visibility: 'hidden'});
    set(this.#client, {x: WIDTH / 2, y: TOP - 8});
    this.#draw(answers.map(answer => {
      const words = answer.found === false ? 'not found' : outcome(answer);
      return answer.error
        ? {node: answer.node, kind: 'missed', words: answer.error.outcome === 'refused' ? 'refused' : 'no response'}
        : {node: answer.node, kind: 'counted', words};
    }), 'Each node received the request');
  }

  #draw(nodes, title) {
    // With many nodes, labels alternate between two rows so that they do not overlap.
    const lines = nodes.length > SINGLE_ROW_MAX ? 2 : 1;
    each(this.#others, nodes, () => other(), (group, {node, kind, words}) => {
      const number = nodes.findIndex(each => each.node === node);
      const at = (number + 0.5) * (WIDTH / nodes.length);
      const room = Math.min((lines * WIDTH) / nodes.length, 2 * at, 2 * (WIDTH - at));
      const letters = Math.floor(room / CHARACTER_WIDTH);
      this.#place(group, at, number % lines, kind);
      const [, , circle, id, below] = group.children;
      set(circle, {class: this.#colors.of(node)});
      show(id, node);
      show(below, words.length > letters ? `${words.slice(0, letters - 1)}…` : words);
    });
    const parts = nodes.map(({node, words}) => `${node}: ${words}`);
    set(this.#svg, {'aria-label': [title, ...parts].join('; ')});
    if (!this.#svg.isConnected) {
      this.#parent.append(this.#svg);
    }
  }

  #place(group, at, line, kind) {
    const [link, cross, circle, id, below] = group.children;
    const middle = [(WIDTH / 2 + at) / 2, (TOP + BOTTOM) / 2];
    set(group, {class: kind});
    set(link, {d: `M${WIDTH / 2} ${TOP}L${at} ${BOTTOM}`});
    set(cross, {
      d: `M${middle[0] - 6} ${middle[1] - 6}l12 12m0 -12l-12 12`,
      visibility: kind === 'cut' ? 'visible' : 'hidden',
    });
    set(circle, {cx: at, cy: BOTTOM});
    set(id, {x: at, y: BOTTOM + RADIUS + 14});
    set(below, {x: at, y: BOTTOM + RADIUS + 29 + 14 * line});
  }
}

function other() {
  const group = svg('g', {});
  group.append(
    svg('path', {}), svg('path', {class: 'cross'}), svg('circle', {r: RADIUS}),
    svg('text', {class: 'id'}), svg('text', {class: 'below'}));
  return group;
}

function role({mode, receipt}) {
  if (mode !== 'strong' || !receipt) {
    return '';
  }
  return receipt.by_leader ? ' (leader)' : ' (follower)';
}

function noteOf({error, receipt}) {
  if (error || !receipt) {
    return 'request failed';
  }
  if (receipt.path === 'local') {
    const millis = receipt.staleness_bound_millis;
    return millis === undefined ? 'staleness unknown' : `at most ${millis.toLocaleString('en')} ms stale`;
  }
  return receipt.path === 'quorum' ? '' : 'up to date';
}

/** Returns a replica's part in the response, as far as it is known. */
function part(node, {node: server, request, error, receipt}, links) {
  if (links && (links.cut.includes(node) || links.cut.includes(server))) {
    return {kind: 'cut', words: 'partitioned'};
  }
  if (links?.paused.includes(node)) {
    return {kind: 'missed', words: 'paused'};
  }
  if (error || !receipt) {
    return {kind: 'idle', words: ''};
  }
  if (receipt.hinted.includes(node)) {
    return {kind: 'missed', words: 'hint stored'};
  }
  if (receipt.replicas.includes(node)) {
    return {kind: 'counted', words: request.verb === 'get' ? 'responded' : 'acknowledged'};
  }
  if (receipt.path === 'log') {
    return {kind: 'sent', words: 'replicates the log'};
  }
  return request.verb === 'get'
    ? {kind: 'idle', words: 'not needed'} : {kind: 'sent', words: 'asynchronous'};
}
