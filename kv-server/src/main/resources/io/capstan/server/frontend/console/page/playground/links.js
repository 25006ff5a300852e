// The playground's controls that isolate and pause the nodes of a demo cluster.

import {each, html, set, show, showName} from '../dom.js';
import {situation} from './words.js';

export class Links {
  /** The isolated and the paused nodes, or null if this cluster has no link controller. */
  state = null;

  #panel;
  #status;
  #api;
  #colors;
  #self = '';
  #nodes = [];
  #wasCut = false;

  constructor(panel, status, api, colors) {
    this.#panel = panel;
    this.#status = status;
    this.#api = api;
    this.#colors = colors;
    panel.querySelector('#heal').addEventListener('click', () => this.#change('heal', ''));
  }

  /** Fetches the state of the links. If the controller does not respond, the last state remains. */
  async refresh(features, nodes) {
    this.#self = features.asked;
    this.#nodes = nodes;
    const state = features.links ? await this.#api.links() : null;
    if (!state?.error) {
      this.#show(state);
    }
  }

  async #change(action, node) {
    const state = await this.#api.changeLinks(action, node);
    if (state.error) {
      show(this.#status, `The change may not have been applied: ${state.error.message}`);
    } else {
      this.#show(state);
    }
  }

  #show(state) {
    this.state = state;
    this.#panel.hidden = !state;
    if (state) {
      this.#wasCut ||= state.cut.length > 0;
      this.#panel.querySelector('#heal').disabled = state.cut.length === 0;
      each(this.#panel.querySelector('ul'), this.#nodes, () => this.#row(), (item, node) => this.#showRow(item, node));
    }
    show(this.#status, situation(this.#nodes, state, this.#wasCut));
  }

  #row() {
    const item = html('li', '', html('span'), html('span', 'state'), html('button', '', 'Isolate'), html('button'));
    const [, , cut, pause] = item.children;
    cut.addEventListener('click', () => this.#change('cut', item.dataset.node));
    pause.addEventListener('click', () => this.#change(pause.dataset.action, item.dataset.node));
    return item;
  }

  #showRow(item, node) {
    const [name, state, cut, pause] = item.children;
    const isCut = this.state.cut.includes(node);
    const isPaused = this.state.paused.includes(node);
    item.dataset.node = node;
    set(item, {class: isCut || isPaused ? 'bad' : null});
    showName(name, node, this.#colors.of(node));
    show(state, [isCut && 'isolated', isPaused && 'paused'].filter(Boolean).join(', ') || 'connected');
    set(cut, {'aria-label': `Isolate ${node}`});
    cut.disabled = isCut;
    show(pause, isPaused ? 'Resume' : 'Pause');
    set(pause, {'aria-label': `${pause.textContent} ${node}`});
    pause.dataset.action = isPaused ? 'resume' : 'pause';
    pause.disabled = node === this.#self;
    pause.title = pause.disabled ? 'This node serves the page; pause it from the console of another node' : '';
  }
}
