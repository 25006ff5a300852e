import type { Cluster } from "./cluster.js";
import { ignore } from "./errors.js";
import { refusal } from "./nodes.js";
import type { Deadline } from "./time.js";

/** Above this size, one shared merge request is cheaper than sending the tokens with every call. */
const HEADER_CHEAP = 4096;
const HEADER_MAX = 12_000;

/**
 * A session's tokens, which only nodes can merge. Together they always cover every response that the
 * session has received: a token is dropped only for the response to a request that carried it.
 */
export class Tokens {
  readonly #held = new Set<string>();
  /** The held tokens that no request in flight is known to carry. */
  readonly #idle = new Set<string>();
  #merging: Promise<string[]> | undefined;

  constructor(
    readonly cluster: Cluster,
    text: string | undefined,
  ) {
    if (text) this.replace([], text);
  }

  /**
   * Returns tokens for a request that does not depend on the session, only so that its node merges
   * them. Concurrent requests take different ones, so each carries about one.
   */
  some(): string[] {
    const tokens = firstFitting(this.#idle, HEADER_CHEAP);
    for (const token of tokens) this.#idle.delete(token);
    return tokens;
  }

  /** Returns all tokens, or undefined if they should be merged first. */
  all(): string[] | undefined {
    const tokens = firstFitting(this.#held, HEADER_CHEAP);
    return tokens.length === this.#held.size ? tokens : undefined;
  }

  /** Records the response to a request that carried `sent`, or that there was none. */
  replace(sent: readonly string[], received: string | null | undefined): void {
    if (!received || (sent.length === 1 && sent[0] === received)) {
      for (const token of sent) if (this.#held.has(token)) this.#idle.add(token);
      return;
    }
    for (const token of sent) {
      this.#held.delete(token);
      this.#idle.delete(token);
    }
    this.#held.add(received);
    this.#idle.add(received);
  }

  clear(): void {
    this.#held.clear();
    this.#idle.clear();
  }

  /** Returns at most one token, which covers all that are held now. Concurrent callers share the work. */
  async merged(path: string, deadline: Deadline): Promise<string[]> {
    // A merge that began before this call may lack some of the tokens.
    for (let stale = this.#merging; this.#held.size > 1; ) {
      const running = this.#merging;
      if (!running) {
        this.#merging = this.#merge(path, deadline).finally(() => {
          this.#merging = undefined;
        });
        return this.#merging;
      }
      const tokens = await deadline.wait(running.catch(ignore), "a node to merge the session's tokens");
      if (tokens && running !== stale) return tokens;
      stale = undefined;
    }
    return [...this.#held];
  }

  async #merge(path: string, deadline: Deadline): Promise<string[]> {
    let tokens = [...this.#held];
    while (tokens.length > 1) {
      const groups: string[][] = [];
      while (tokens.length > 0) {
        groups.push(tokens.splice(0, Math.max(2, firstFitting(tokens, HEADER_MAX).length)));
      }
      tokens = await Promise.all(groups.map((group) => this.#mergeGroup(group, path, deadline)));
    }
    return tokens;
  }

  async #mergeGroup(group: string[], path: string, deadline: Deadline): Promise<string> {
    const joined = group.join(",");
    if (group.length === 1) return joined;
    const headers = { "capstan-session": joined };
    const reply = await this.cluster.nodes.send({ method: "GET", path, headers, untimed: true }, deadline);
    const token = reply.headers?.get("capstan-session");
    if (!token) throw reply.failure ? refusal(reply.failure, deadline) : new Error(STRIPPED);
    this.replace(group, token);
    return token;
  }
}

const STRIPPED = "the response lacks the header Capstan-Session; make your proxy pass it on";

/** Returns the leading tokens that fit into a header, and at least one. */
function firstFitting(tokens: Iterable<string>, maxLength: number): string[] {
  const fitting: string[] = [];
  let length = 0;
  for (const token of tokens) {
    length += token.length + 1;
    if (length > maxLength && fitting.length > 0) break;
    fitting.push(token);
  }
  return fitting;
}
