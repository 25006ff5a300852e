// Small elements that several views use.

import {fromBase64, truncate} from './bytes.js';
import {html, set} from './dom.js';
import {list} from './format.js';
import {link} from './routes.js';
import {formatKey} from './tuple.js';

const KEY_LENGTH_MAX = 120;

export const badge = (tone, text) => html('span', `badge ${tone}`, text);

export const muted = text => html('span', 'muted', text);

/** Returns a second line of small text, or nothing if there is no text. */
export const note = (...content) => content.some(Boolean) && html('div', 'hint', ...content.filter(Boolean));

export const named = (name, color) => html('span', 'name', html('span', `swatch ${color}`), name);

export function anchor(text, view, parameters) {
  const element = html('a', '', text);
  element.href = link(view, parameters);
  return element;
}

export const keyspaceLink = name => anchor(name, 'keyspaces', {name});

/** Returns a bar that is filled to a share from 0 to 1, after the text. */
export function meter(share, text, tone = '') {
  const fill = html('span');
  fill.style.width = `${Math.round(100 * Math.min(1, share))}%`;
  return html('span', `meter ${tone}`, text, html('span', 'track', fill));
}

/** Returns the tone of the used share of a resource. */
export function toneOf(share) {
  if (share >= 0.95) {
    return 'bad';
  }
  return share >= 0.8 ? 'warning' : '';
}

/** Returns a figure with its title, for a `dl` of the class "tiles". */
export function tile(title, value, detail = '', tone = '') {
  return html('div', `panel ${tone}`, html('dt', '', title), html('dd', 'figure', value), html('dd', 'hint', detail));
}

/** Returns a key with a link to its place in the ring, or nothing if the viewer may not see it. */
export function keyLink(keyspace, base64) {
  if (!base64) {
    return '';
  }
  const key = formatKey(fromBase64(base64));
  const element = anchor(truncate(key, KEY_LENGTH_MAX), 'ring', {keyspace, key});
  set(element, {class: 'key', title: 'Shows where this key lives'});
  return element;
}

/** Explains the `missing` field of a report, but for the silent nodes, which the shell names. */
export function missingText({missing = {}}, {nodes}) {
  const answering = nodes.filter(node => node.answers && Object.hasOwn(missing, node.id)).map(node => node.id);
  return [...new Set(answering.map(id => missing[id]))]
    .map(reason => `No report from ${list(answering.filter(id => missing[id] === reason))}: ${reason}.`)
    .join(' ');
}

/** Explains why the viewer cannot see `what`, which needs `role`. */
export function restriction(app, what, role, command) {
  if (!app.features.api) {
    return `This port shows no ${what}, because it serves no rows. Run ${command}.`;
  }
  return app.locked ? `Sign in to see ${what}.` : `You need ${role} to see ${what}.`;
}
