// The state that all views share.

import {Api, failure, getJson, PLAYGROUND} from './api.js';
import {Colors} from './dom.js';

const REFUSAL_MILLIS = 60_000;
const PROBLEMS_MILLIS = 10_000;

export class App {
  api = new Api();

  /** The colors of the nodes. */
  colors = new Colors();

  /** The latest responses of /api/cluster and /api/playground. */
  cluster = null;
  features = null;

  #keyspaces = null;
  #documents = new Map();
  #reported = {problems: [], time: 0};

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
      this.#documents.clear();
    }
    return error;
  }

  /** Returns a JSON document as the user may see it, from a cache if that is younger than `millis`. */
  async read(path, millis) {
    let entry = this.#documents.get(path);
    // A refusal is rarely retried, because each attempt may add a line to the audit log.
    if (!entry || performance.now() - entry.time >= (entry.refused ? REFUSAL_MILLIS : millis)) {
      entry = {response: this.api.get(path), time: performance.now()};
      this.#documents.set(path, entry);
    }
    const response = await entry.response;
    if (response.error) {
      entry.refused = response.error.code === 'PERMISSION_DENIED';
      throw failure(response.error);
    }
    return response;
  }

  /** Records the overview's problems, which come from more checks than the alarms of each poll. */
  report(problems) {
    this.#reported = {problems, time: performance.now()};
  }

  get problems() {
    return performance.now() - this.#reported.time < PROBLEMS_MILLIS ? this.#reported.problems : [];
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
