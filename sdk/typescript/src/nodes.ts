import { CapstanError, RefusedError } from "./errors.js";
import { exchange, type Failure, type Fetch, type HttpRequest, type Reply } from "./http.js";
import type { Deadline } from "./time.js";

/** The last reply of a request's attempts. */
export interface Result extends Reply {
  /** Some attempt may have taken effect without saying so. */
  unknown?: boolean;
}

interface Node {
  readonly url: string;
  responses: number;
}

const FIRST_ATTEMPT_MAX_MS = 2000;
/** A retry with less time would probably time out, which hides the cause and makes a refused write unknown. */
const RETRY_MIN_MS = 100;

/** The cluster's addresses, and the failover between them. */
export class Nodes {
  readonly #nodes: Node[];
  readonly #fetch: Fetch;
  readonly #headers: Record<string, string>;
  #preferred = 0;

  constructor(urls: readonly string[], fetch: Fetch, headers: Record<string, string>) {
    if (urls.length === 0) throw new TypeError("connect needs the URL of at least one node");
    this.#nodes = urls.map((url) => ({ url: baseUrl(url), responses: 0 }));
    this.#fetch = fetch;
    this.#headers = headers;
  }

  /** Repeats a request, unchanged, until a node gives a final answer or the call ends. Never rejects. */
  async send(request: HttpRequest, deadline: Deadline): Promise<Result> {
    const count = this.#nodes.length;
    const first = this.#preferred;
    request.headers = Object.assign(request.headers ?? {}, this.#headers);
    let last: Reply | undefined;
    let unknown = false;
    let misconfigured = 0;
    for (let attempt = 0; !deadline.signal?.aborted && deadline.remaining() >= 1; attempt++) {
      if (unknown && request.forgotten?.()) break;
      const index = (first + attempt) % count;
      const round = Math.floor(attempt / count);
      const node = this.#nodes[index] as Node;
      const responses = node.responses;
      const limit = this.#limit(request, deadline, round);
      const reply = await exchange(this.#fetch, urlOf(node, request, limit), request, limit, deadline.signal);
      const { failure } = reply;
      if (!failure || !mayPass(failure)) {
        node.responses++;
        if (attempt > 0) this.#preferred = index;
        return unknown || failure?.outcome === "unknown" ? { ...reply, unknown: true } : reply;
      }
      // An abort counts against a node only if it is silent, so that impatient callers fail over too.
      if (this.#preferred === index && (!deadline.signal?.aborted || node.responses === responses)) {
        this.#preferred = (index + 1) % count;
      }
      unknown ||= failure.outcome === "unknown";
      last = { ...reply, failure: summary(failure, node, last?.failure, limit) };
      if ((unknown && request.once) || (failure.misconfigured && ++misconfigured >= count)) break;
      if ((attempt + 1) % count === 0 && !(await deadline.backOff(round + 2, retryAfter(reply)))) break;
      if (deadline.remaining() < Math.min(RETRY_MIN_MS, (deadline.totalMs - (request.waitMs ?? 0)) / 10)) break;
    }
    return { ...(last ?? { failure: expired(deadline) }), unknown };
  }

  /** Makes later requests start at another node, after a stream has failed. */
  rotate(): void {
    this.#preferred = (this.#preferred + 1) % this.#nodes.length;
  }

  /** Returns an attempt's share of the deadline, which leaves time to get past nodes that hang. */
  #limit(request: HttpRequest, deadline: Deadline, round: number): number {
    const count = this.#nodes.length;
    if (count === 1 || request.once) return deadline.remaining();
    const wait = request.waitMs ?? 0;
    const share = Math.min(FIRST_ATTEMPT_MAX_MS, (deadline.totalMs - wait) / Math.min(count, 5));
    return Math.min(deadline.remaining(), wait + share * 2 ** round);
  }
}

function baseUrl(text: string): string {
  const url = /^https?:\/\//i.test(text) && URL.canParse(text) ? new URL(text) : undefined;
  if (!url || url.username || url.password || url.search || url.hash) {
    throw new TypeError("a node's URL must look like http://127.0.0.1:7600, without a user or a query");
  }
  return url.href.replace(/\/+$/, "");
}

/** The node gets less time than the attempt, so that its own error arrives, which may be a refusal. */
function urlOf(node: Node, request: HttpRequest, limitMs: number): string {
  const { path, query = "" } = request;
  if (request.untimed) return `${node.url}/v1/${path}${query.replace("&", "?")}`;
  return `${node.url}/v1/${path}?timeout=${Math.ceil(limitMs * 0.9)}ms${query}`;
}

function mayPass(failure: Failure): boolean {
  return failure.retryable || failure.code === "DEADLINE_EXCEEDED" || failure.code === "OUTCOME_UNKNOWN";
}

function retryAfter({ failure, headers }: Reply): number {
  return failure?.code === "OVERLOADED" ? Number(headers?.get("retry-after")) * 1000 || 0 : 0;
}

/** Returns the failure to report. A last attempt that had hardly any time says less than the one before. */
function summary(failure: Failure, node: Node, before: Failure | undefined, limitMs: number): Failure {
  if (before && failure.code === "DEADLINE_EXCEEDED" && limitMs < RETRY_MIN_MS) return before;
  const kept = ["DEADLINE_EXCEEDED", "OVERLOADED", "UNAVAILABLE", "VERSION_UNSUPPORTED"].includes(failure.code);
  const message = `${node.url}: ${kept ? "" : `${failure.code}: `}${failure.message}`;
  return { ...failure, code: kept ? failure.code : "UNAVAILABLE", message };
}

function expired(deadline: Deadline): Failure {
  const message = `${deadline.totalMs} ms passed before the request could be sent; raise timeoutMs`;
  return { code: "DEADLINE_EXCEEDED", message, outcome: "refused", retryable: true };
}

/** Returns the error of a request that had no effect. */
export function refusal(failure: Failure, deadline?: Deadline): unknown {
  if (deadline?.signal?.aborted) return deadline.signal.reason;
  // The error reference reserves some codes for unknown outcomes, which a read cannot have.
  const code = failure.outcome === "unknown" || failure.code === "DEADLINE_EXCEEDED" ? "UNAVAILABLE" : failure.code;
  const error = new RefusedError(code, failure.message, failure.cause ? { cause: failure.cause } : {});
  error.index = failure.index;
  return error;
}

/** Returns the cause of an unknown outcome. */
export function causeOf(failure: Failure, { signal }: Deadline): unknown {
  if (signal?.aborted) return signal.reason;
  return new CapstanError(failure.code, failure.message, failure.cause ? { cause: failure.cause } : {});
}
