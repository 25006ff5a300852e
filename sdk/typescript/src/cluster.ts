import type { HttpRequest, Reply } from "./http.js";
import { type Nodes, refusal } from "./nodes.js";
import { type CallOptions, keyspacePath } from "./options.js";
import { Deadline, Turns } from "./time.js";

/** What the client must know about a keyspace before it uses it. */
export interface Description {
  readonly name: string;
  readonly strong: boolean;
  readonly siblings: boolean;
  readonly defaultLevel: string;
  /** Identifies this keyspace among those that had its name. Absent until the cluster is upgraded. */
  readonly incarnation: string | undefined;
}

/** The state that all sessions of a client share. */
export class Cluster {
  /** True once a node has shown that it merges session tokens. */
  merges = false;
  /** Concurrent updates of one row take turns, instead of conflicting with each other. */
  readonly updates = new Turns();
  readonly #known = new Map<string, Description>();
  readonly #loading = new Map<string, Promise<Description>>();

  constructor(
    readonly nodes: Nodes,
    readonly timeoutMs: number,
  ) {}

  deadline(options?: CallOptions): Deadline {
    return new Deadline(options?.timeoutMs ?? this.timeoutMs, options?.signal);
  }

  /** Sends a request that belongs to no session and is safe to repeat, or throws. */
  async call(request: HttpRequest, deadline: Deadline): Promise<Reply> {
    const reply = await this.nodes.send(request, deadline);
    if (reply.failure) throw refusal(reply.failure, deadline);
    return reply;
  }

  known(name: string): Description | undefined {
    return this.#known.get(name);
  }

  /** Returns a keyspace's description. Concurrent callers share one request. */
  async describe(name: string, deadline: Deadline): Promise<Description> {
    for (;;) {
      deadline.signal?.throwIfAborted();
      const known = this.#known.get(name);
      if (known) return known;
      const loading = this.#loading.get(name);
      if (!loading) return this.#load(name, deadline);
      // The request has its first caller's deadline and signal, so after a failure another caller tries.
      await deadline.wait(Promise.allSettled([loading]), `a node to describe the keyspace ${name}`);
    }
  }

  #load(name: string, deadline: Deadline): Promise<Description> {
    const loading = this.call({ method: "GET", path: keyspacePath(name), untimed: true }, deadline)
      .then((reply) => this.learn(name, reply))
      .finally(() => this.#loading.delete(name));
    this.#loading.set(name, loading);
    return loading;
  }

  learn(name: string, reply: Reply): Description {
    const body = reply.body as { mode?: string; siblings: boolean; default_level?: string };
    const incarnation = reply.headers?.get("capstan-incarnation") ?? undefined;
    const strong = body.mode === "strong";
    const description = {
      name,
      strong,
      siblings: body.siblings,
      defaultLevel: body.default_level ?? "session",
      incarnation,
    };
    this.merges ||= incarnation !== undefined;
    this.#known.set(name, description);
    return description;
  }

  /** Discards a description that may be out of date. */
  forget(description: Description): void {
    if (this.#known.get(description.name) === description) this.#known.delete(description.name);
  }
}
