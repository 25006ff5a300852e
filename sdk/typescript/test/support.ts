import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { request } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { test as nodeTest, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { type ConnectOptions, connect, type KeyspaceSpec, OutcomeUnknownError } from "@capstan/client";

export const url = process.env.CAPSTAN_URL as string;
export const token = process.env.CAPSTAN_TOKEN as string;
export const client = (urls: string | string[] = url, options: ConnectOptions = {}) =>
  connect(urls, { token, timeoutMs: 60_000, ...options });
export const db = client();

export function test(name: string, body: (t: TestContext) => unknown): void {
  nodeTest(name, { timeout: 180_000 }, async (t) => void (await body(t)));
}

export const unique = () => `t${crypto.randomUUID().slice(0, 8)}`;

export async function create(spec: Partial<KeyspaceSpec> = {}): Promise<string> {
  const name = unique();
  await db.ensure(name, { mode: "strong", ...spec });
  return name;
}

/** Drops a keyspace, and creates another one with its name. */
export async function replace(name: string): Promise<void> {
  const headers = { authorization: `Bearer ${token}` };
  await (await fetch(`${url}/v1/keyspaces/${name}?confirm=${name}`, { method: "DELETE", headers })).text();
  await client().ensure(name, { mode: "strong" });
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

export async function until(condition: () => unknown): Promise<void> {
  for (const end = Date.now() + 120_000; !(await condition()); await setTimeout(20)) {
    if (Date.now() > end) throw new Error(`still false: ${condition}`);
  }
}

export const times = <T>(count: number, task: (i: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, i) => task(i)));

/** `lose` forwards a request and cuts its response, and `refuse` answers like a stopping node. */
export type Fault = "lose" | "hang" | "refuse" | "redirect" | "release 4" | undefined;

export const isWrite = ({ headers }: IncomingMessage) => "idempotency-key" in headers;

/** A plain HTTP proxy in front of the node, which injects faults. */
export class FaultyProxy {
  url = "";
  fault: (request: IncomingMessage) => Fault | Promise<Fault> = () => undefined;
  onLost = () => {};
  hiddenHeader = "";
  readonly requests: IncomingMessage[] = [];
  readonly server = createServer((incoming, response) => this.#serve(incoming, response).catch(() => {}));

  static async start(t: TestContext): Promise<FaultyProxy> {
    const proxy = new FaultyProxy();
    await once(proxy.server.listen(0, "127.0.0.1"), "listening");
    proxy.url = `http://127.0.0.1:${(proxy.server.address() as AddressInfo).port}`;
    t.after(() => proxy.server.close().closeAllConnections());
    return proxy;
  }

  /** Gives the next writes these faults, in order. */
  script(...faults: Fault[]): void {
    this.fault = (incoming) => (isWrite(incoming) ? faults.shift() : undefined);
  }

  /** Runs a write whose response is lost, aborts it, and returns its error. */
  async unknown(write: (signal: AbortSignal) => Promise<unknown>): Promise<OutcomeUnknownError> {
    const controller = new AbortController();
    this.script("lose");
    this.onLost = () => controller.abort();
    const error = await write(controller.signal).catch((thrown: unknown) => thrown);
    if (error instanceof OutcomeUnknownError) return error;
    throw new Error(`expected an unknown outcome, but got ${error}`);
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    this.requests.push(incoming);
    const body = await buffer(incoming);
    const fault = await this.fault(incoming);
    if (fault === "hang") return;
    if (fault === "redirect") return void response.writeHead(307, { location: `${this.url}/moved` }).end();
    if (fault === "refuse") {
      const error = { code: "UNAVAILABLE", message: "stopping", outcome: "refused", retryable: true };
      return void response.writeHead(503).end(JSON.stringify({ error }));
    }
    if (fault === "release 4") {
      const message = "unexpected parameter 'key_base64'; expected one of [key, ttl]";
      const error = { code: "INVALID_ARGUMENT", message, outcome: "refused", retryable: false };
      return void response.writeHead(400).end(JSON.stringify({ error }));
    }
    const headers = { authorization: `Bearer ${token}`, ...incoming.headers, host: new URL(url).host };
    const upstream = request(url + incoming.url, { method: incoming.method, headers }).end(body);
    upstream.on("error", () => response.destroy());
    const [answer] = (await once(upstream, "response")) as [IncomingMessage];
    if (fault === "lose") {
      await buffer(answer);
      this.onLost();
      return void response.destroy();
    }
    response.on("close", () => answer.destroy());
    delete answer.headers[this.hiddenHeader];
    answer.pipe(response.writeHead(answer.statusCode as number, answer.headers));
  }
}
