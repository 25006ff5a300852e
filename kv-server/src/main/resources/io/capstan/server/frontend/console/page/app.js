// The state that all views share.

import {Api, failure, getJson, PLAYGROUND} from './api.js';
import {Colors} from './dom.js';

export class App {
  api = new Api();

  /** The colors of the nodes. */
  colors = new Colors();

  /** The latest responses of /api/cluster and /api/playground. */
  cluster = null;
  features = null;

  #keyspaces = null;

  /** Returns true if the cluster requires a token and the user has yet to sign in. */
  get locked() {
    return Boolean(this.features?.needs_token) && !this.api.token;
  }

  /** Fetches the state of the cluster. Throws if the node does not respond. */
  async refresh() {
    [this.cluster, this.features] = await Promise.all([getJson('/api/cluster'), getJson(PLAYGROUND)]);
    this.api.path = this.features.api_path;
    this.cluster.nodes.forEach(node => this.colors.of(node.id));
  }

  /** Keeps the token if the node accepts it, or else returns the error. */
  async signIn(token) {
    const trial = Object.assign(new Api(), {path: this.api.path, token});
    const {error} = await trial.keyspaces();
    if (!error) {
      this.api.token = token;
      this.#keyspaces = null;
    }
    return error;
  }

  /** Returns the keyspaces that the user may access, which are fetched once per metadata epoch. */
  async readableKeyspaces() {
    const {epoch} = this.cluster;
    // A refusal is not retried, because each attempt would add a line to the audit log.
    if (this.#keyspaces?.epoch !== epoch || this.#keyspaces.error?.retryable) {
      this.#keyspaces = {...await this.api.keyspaces(), epoch};
    }
    const {error, keyspaces} = this.#keyspaces;
    if (error) {
      throw failure(error);
    }
    return keyspaces;
  }
}
