// The console's client of the HTTP API.

import {decode, escapeBytes, fromBase64, percentEncode, utf8} from './bytes.js';

export const PLAYGROUND = '/api/playground';

const STATUS_TIMEOUT_MILLIS = 5000;
const FETCH_TIMEOUT_MILLIS = 10_000;

/** The node's deadline: long enough for a leader election, short enough for interactive use. */
const DEADLINE = '3s';

/** Bounds the requests that one scan spends on pages that hold only deleted or expired rows. */
const EMPTY_PAGES_MAX = 20;

/** Returns the API's error as an exception. The shell shows those with a `code`, and reports others as bugs. */
export function failure({code, message}) {
  return Object.assign(new Error(message), {code});
}

/** Fetches a status document that needs no token. Throws on failure. */
export async function getJson(path) {
  try {
    const response = await fetch(path, {signal: AbortSignal.timeout(STATUS_TIMEOUT_MILLIS)});
    if (!response.ok) {
      throw new Error(`HTTP ${response.status}`);
    }
    return await response.json();
  } catch (cause) {
    throw failure({code: 'UNAVAILABLE', message: `The request for ${path} failed: ${cause.message}`});
  }
}

/** Returns the slice and shard of a key, or throws. The key is not in the URL, because proxies log URLs. */
export async function locate(keyspace, key) {
  const headers = {'Capstan-Locate': `keyspace=${percentEncode(utf8(keyspace))}&key=${percentEncode(key)}`};
  const location = await fetch('/api/locate', {headers, cache: 'no-store', signal: AbortSignal.timeout(STATUS_TIMEOUT_MILLIS)})
    .then(response => (response.status === 431 ? {error: 'the key is too long'} : response.json()))
    .catch(() => ({error: 'the node did not respond'}));
  if (location.error) {
    throw new Error(`The key could not be located: ${location.error}`);
  }
  return location;
}

/** The requests made on the user's behalf. A failure is returned as `error`, in the API's format. */
export class Api {
  /** The API's path, which depends on whether the node has enabled the API or only the playground. */
  path = '/v1';
  token = '';

  keyspaces() {
    return this.#json(`${this.path}/keyspaces`);
  }

  /** Returns a page of rows, whose keys and values are bytes, and the cursor of the next page. With `index`, it is a query. */
  async scan({keyspace, index, cursor, ...parameters}) {
    const path = index ? `${keyspacePath(this.path, keyspace)}/indexes/${encodeURIComponent(index)}/rows` : keysPath(this.path, keyspace);
    let page = {cursor};
    let requests = 0;
    do {
      page = await this.#json(`${path}?${query({...parameters, cursor: page.cursor})}`);
    } while (page.cursor && page.rows.length === 0 && ++requests < EMPTY_PAGES_MAX);
    return {...page, rows: page.rows?.map(parseRow)};
  }

  /** Gets, puts or deletes a row, at this node or at the node `proxyTo`. */
  async execute({verb, keyspace, key, value, level, quorum, region}, {session, forward, proxyTo}) {
    const base = proxyTo ? `${PLAYGROUND}/nodes/${encodeURIComponent(proxyTo)}/v1` : this.path;
    // The key is a parameter because browsers remove "." and ".." from paths.
    const parameters = query({key, level, quorum, region, max_staleness: level === 'bounded' ? '1s' : ''});
    const response = await this.#send(`${keysPath(base, keyspace)}/?${parameters}`, {
      method: verb.toUpperCase(),
      headers: {'Capstan-Session': session, 'Capstan-Stages': 'true', ...(forward ? {} : {'Capstan-Forward': 'never'})},
      body: value,
    });
    return {
      ...parseResult(verb, response),
      session: response.headers.get('Capstan-Session'),
      receipt: JSON.parse(response.headers.get('Capstan-Receipt')),
      holders: response.headers.get('Capstan-Replicas')?.match(/[^, ]+/g) ?? [],
    };
  }

  links() {
    return this.#json(`${PLAYGROUND}/links`);
  }

  changeLinks(action, node) {
    return this.#json(`${PLAYGROUND}/links`, {
      method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify({action, node}),
    });
  }

  /** Fetches a JSON document with the user's token. */
  get(path) {
    return this.#json(path);
  }

  async #json(path, request = {}) {
    const {error, body} = await this.#send(path, request);
    return error ? {error} : JSON.parse(decode(body));
  }

  async #send(path, request) {
    const headers = {...request.headers};
    if (this.token && location.protocol === 'https:') {
      headers.Authorization = `Bearer ${this.token}`;
    }
    try {
      const signal = AbortSignal.timeout(FETCH_TIMEOUT_MILLIS);
      const response = await fetch(path, {...request, headers, signal, cache: 'no-store'});
      const body = new Uint8Array(await response.arrayBuffer());
      return {headers: response.headers, body, error: response.ok ? null : parseError(response, body)};
    } catch {
      const error = {code: 'UNAVAILABLE', message: 'The node did not respond', outcome: 'unknown', retryable: true};
      return {headers: new Headers(), error};
    }
  }
}

function keyspacePath(base, keyspace) {
  return `${base}/keyspaces/${encodeURIComponent(keyspace)}`;
}

function keysPath(base, keyspace) {
  return `${keyspacePath(base, keyspace)}/keys`;
}

/** Encodes the parameters that are not empty, and the deadline. */
function query(parameters) {
  return Object.entries({...parameters, timeout: DEADLINE})
    .map(([name, value]) => [name, value instanceof Uint8Array ? value : utf8(String(value ?? ''))])
    .filter(([, bytes]) => bytes.length > 0)
    .map(([name, bytes]) => `${name}=${percentEncode(bytes)}`)
    .join('&');
}

function parseRow(row) {
  const field = name => (`${name}_base64` in row ? fromBase64(row[`${name}_base64`]) : utf8(row[name] ?? ''));
  const expiresAt = row.expires_at ? new Date(row.expires_at) : null;
  return {key: field('key'), value: field('value'), version: row.version, expiresAt};
}

function parseResult(verb, {error, body}) {
  if (error) {
    return error.code === 'ROW_ABSENT' ? {found: false} : {error};
  }
  const text = decode(body);
  return verb === 'get' ? {found: true, value: text ?? escapeBytes(body), escaped: text === null} : JSON.parse(text);
}

/** Returns the API's error, or an equivalent for other responses, such as those of a reverse proxy. */
function parseError({status, statusText, headers}, body) {
  const isJson = headers.get('Content-Type')?.startsWith('application/json');
  const refused = status < 500;
  return (isJson && JSON.parse(decode(body)).error)
    || {code: `HTTP ${status}`, message: statusText, outcome: refused ? 'refused' : 'unknown', retryable: !refused};
}
