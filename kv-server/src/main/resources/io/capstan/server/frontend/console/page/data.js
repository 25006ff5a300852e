// The sections that access stored data, and the token and keyspace list that they share.

import {Api, getJson, PLAYGROUND} from './api.js';
import {show} from './dom.js';
import {KeyBrowser} from './keys.js';
import {Playground} from './playground.js';

const find = selector => document.querySelector(selector);

export class DataSections {
  #api = new Api();
  #keys = new KeyBrowser(find('#keys'), this.#api);
  #playground;
  #features = {};

  /** The metadata epoch of the keyspace list, or null if the list must be fetched. */
  #epoch = null;

  constructor(colors) {
    this.#playground = new Playground(find('#playground'), this.#api, colors, keyspace => this.#keys.reload(keyspace));
    find('#sign-in').addEventListener('submit', event => {
      event.preventDefault();
      this.#api.token = event.target.elements.token.value.trim();
      event.target.reset();
      this.#loadKeyspaces(null);
    });
    // Reloading discards the token together with everything that was read with it.
    find('#sign-out').addEventListener('click', () => location.reload());
  }

  /** Shows the sections that the node has enabled. Throws if the node does not respond. */
  async refresh(cluster) {
    this.#features = await getJson(PLAYGROUND);
    this.#api.path = this.#features.api_path;
    showSection('keys', this.#features.api);
    showSection('playground', this.#features.on);
    this.#showSignIn();
    if (this.#features.api && !this.#locked() && this.#epoch !== cluster.epoch) {
      await this.#loadKeyspaces(cluster.epoch);
    }
    if (this.#features.on) {
      await this.#playground.refresh(this.#features, cluster.nodes.map(node => node.id), this.#locked());
    }
  }

  #locked() {
    return Boolean(this.#features.needs_token) && !this.#api.token;
  }

  #showSignIn() {
    find('#sign-in').hidden = !this.#locked();
    find('#browser').hidden = this.#locked();
    find('#sign-out').hidden = !this.#api.token;
  }

  async #loadKeyspaces(epoch) {
    const {error, keyspaces = []} = await this.#api.keyspaces();
    // A refusal is not retried, because each attempt would add a line to the audit log.
    this.#epoch = error?.retryable ? null : epoch;
    if (error?.code === 'UNAUTHENTICATED') {
      this.#api.token = '';
    }
    show(find('#access-error'), error ? `${error.code}: ${error.message}` : '');
    this.#keys.update(keyspaces);
    this.#showSignIn();
  }
}

function showSection(id, enabled) {
  find(`#${id}`).hidden = !enabled;
  find(`nav [href="#${id}"]`).hidden = !enabled;
}
