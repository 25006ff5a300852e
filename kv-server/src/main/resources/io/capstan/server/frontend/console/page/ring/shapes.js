// The shapes of the ring's drawing. Angles are in radians, clockwise from the top, and lengths are in pixels.

import {svg} from '../dom.js';

export const TURN = 2 * Math.PI;

const round = value => Number(value.toFixed(2));

/** Creates an SVG element with attributes and children. Children that are null or false are left out. */
export function shape(tag, attributes, ...children) {
  const element = svg(tag, attributes);
  element.append(...children.filter(Boolean));
  return element;
}

/** Returns the names that are neither null nor false, as the value of a class attribute. */
export const classes = (...names) => names.filter(Boolean).join(' ');

export const point = (radius, angle) => [round(radius * Math.sin(angle)), round(-radius * Math.cos(angle))];

export function arc(radius, from, to) {
  return `${point(radius, from)}A${radius} ${radius} 0 ${Number(Math.abs(to - from) > Math.PI)} ${Number(to > from)} ${point(radius, to)}`;
}

export const sector = (inner, outer, from, to) => `M${arc(outer, from, to)}L${arc(inner, to, from)}Z`;

export const ray = (inner, outer, angle) => `M${point(inner, angle)}L${point(outer, angle)}`;

/** Returns text that follows a circle, and is upright in both of its halves. `id` must be unique in the page. */
export function curvedText(id, text, radius, angle, className) {
  const half = Math.cos(angle) < 0 ? -1.5 : 1.5;
  return shape('g', {},
    shape('path', {id, d: `M${arc(radius, angle - half, angle + half)}`, fill: 'none', 'pointer-events': 'none'}),
    shape('text', {class: className}, shape('textPath', {href: `#${id}`, startOffset: '50%'}, text)));
}

/** Returns a node's symbol: its label in a circle, and a mark such as ★ if there is one. */
export function chip({distance, angle, radius, markAngle = angle}, label, className, mark) {
  return shape('g', {class: `chip ${className}`, transform: `translate(${point(distance, angle)})`},
    shape('circle', {r: radius}),
    shape('text', {'font-size': round(radius * (label.length > 2 ? 0.76 : 0.92))}, label),
    mark && shape('g', {class: 'mark', transform: `translate(${point(radius * 1.2, markAngle)})`},
      shape('circle', {r: round(radius * 0.52)}), shape('text', {'font-size': round(radius * 0.8)}, mark)));
}
