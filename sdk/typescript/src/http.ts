import type { Data } from "./bytes.js";
import { messageOf } from "./errors.js";
import { onTimeoutOrAbort } from "./time.js";

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export interface HttpRequest {
  method: "GET" | "PUT" | "POST" | "DELETE";
  /** The part of the path after `/v1/`. */
  path: string;
  /** Parameters, each starting with `&`. */
  query?: string;
  headers?: Record<string, string>;
  body?: Data;
  /** The form of a successful response. The default is JSON. */
  expect?: "bytes" | "stream";
  /** The route has no parameter `timeout`. */
  untimed?: boolean;
  /** The time for which the node may hold the request before it starts to answer. */
  waitMs?: number;
  /** A second attempt could apply the write twice. */
  once?: boolean;
  /** Returns true once the cluster may have forgotten the write, and could apply it again. */
  forgotten?: () => boolean;
}

/** The error of one attempt, as a node reports it. */
export interface Failure {
  code: string;
  message: string;
  outcome: "refused" | "unknown";
  retryable: boolean;
  index?: number;
  cause?: unknown;
  /** The node cannot be used with these settings, but another one may. */
  misconfigured?: boolean;
}

/** The result of one attempt. Without a failure, `body` has the form that the request expects. */
export interface Reply {
  /** The status of a successful JSON response. */
  status?: number;
  headers?: Headers;
  body?: unknown;
  failure?: Failure;
}

/** Sends one attempt, and waits for its whole response. Never rejects. */
export function exchange(
  fetch: Fetch,
  url: string,
  request: HttpRequest,
  limitMs: number,
  signal: AbortSignal | undefined,
): Promise<Reply> {
  return new Promise((resolve) => {
    const controller = new AbortController();
    const cancel = onTimeoutOrAbort(limitMs, signal, () => {
      const message = `no response within ${Math.round(limitMs)} ms`;
      resolve({ failure: { code: "DEADLINE_EXCEEDED", message, outcome: "unknown", retryable: true } });
      controller.abort();
    });
    receive(fetch, url, request, controller.signal).then((reply) => {
      cancel();
      resolve(reply);
    });
  });
}

async function receive(fetch: Fetch, url: string, request: HttpRequest, signal: AbortSignal): Promise<Reply> {
  try {
    const { method, body, expect } = request;
    // A redirect would take the token elsewhere. Refusing it also saves Node.js a copy of the request.
    const response = await fetch(url, { method, headers: request.headers, body, signal, redirect: "error" });
    const { headers, ok } = response;
    if (ok && expect === "bytes" && headers.get("content-type") === "application/octet-stream") {
      return { headers, body: new Uint8Array(await response.arrayBuffer()) };
    }
    if (ok && expect === "stream" && headers.get("content-type")?.startsWith("text/event-stream")) {
      return { headers, body: response.body };
    }
    const json = parseObject(await response.text());
    if (ok && json && !expect) return { status: response.status, headers, body: json };
    return json?.error?.outcome ? { headers, failure: explained(json.error) } : { failure: foreign(response.status) };
  } catch (error) {
    return { failure: broken(error) };
  }
}

function parseObject(text: string): { error?: Failure } | undefined {
  try {
    return text.startsWith("{") ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

/** Recognizes release 4, which lacks some parameters and paths that this library uses. Another node may have them. */
function explained(failure: Failure): Failure {
  if (!/^(unexpected parameter '\w+_base64'|no such path;)/.test(failure.message)) return failure;
  const message = "the node runs release 4, and this library needs release 5 or later; upgrade the node";
  return { ...failure, code: "VERSION_UNSUPPORTED", message, retryable: true, misconfigured: true };
}

/** Describes a response that is not from the API. A proxy may have forwarded the request all the same. */
function foreign(status: number): Failure {
  if (status === 414) {
    const message = "the request's keys or values are too long for a URL";
    return { code: "LIMIT_EXCEEDED", message, outcome: "refused", retryable: false };
  }
  return {
    code: "UNAVAILABLE",
    message: `a response with status ${status} is not from Capstan's HTTP API; check the URL and any proxy`,
    outcome: "unknown",
    retryable: true,
    misconfigured: status < 500 && status !== 408 && status !== 429,
  };
}

// These errors of Node.js prove that nothing was sent. Any other error leaves the outcome unknown.
const NOT_CONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/;
const UNTRUSTED = /^(CERT_|UNABLE_TO_(VERIFY|GET_ISSUER)|ERR_TLS_CERT_ALTNAME)|SELF_SIGNED_CERT/;

function broken(error: unknown): Failure {
  const cause = ((error as Error | undefined)?.cause ?? error) as { code?: unknown; syscall?: unknown };
  const code = String(cause?.code);
  const untrusted = UNTRUSTED.test(code);
  let advice = untrusted ? "; trust the cluster's CA with NODE_EXTRA_CA_CERTS or the option fetch" : "";
  if (/HTTP\/1\.1 protocol/.test(messageOf(cause))) advice = "; use the node's HTTP port, by default 7600";
  return {
    code: "UNAVAILABLE",
    message: (messageOf(cause) || code) + advice,
    outcome: untrusted || NOT_CONNECTED.test(code) || cause?.syscall === "connect" ? "refused" : "unknown",
    retryable: true,
    cause: error,
    misconfigured: untrusted || messageOf(cause) === "unexpected redirect",
  };
}
