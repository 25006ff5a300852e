import type { Cluster } from "./cluster.js";
import { hasCode, ignore } from "./errors.js";
import { parameter } from "./options.js";
import type { Deadline } from "./time.js";

/** Above this size, one shared merge request is cheaper than sending the tokens with every call. */
const HEADER_CHEAP = 4096;
const HELD_MAX = 256;
const MERGE_BODY_MAX = 250_000;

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

  /** Adds a token that no request of the session asked for. An idle session would otherwise collect them forever. */
  add(token: string, covered: string | undefined): void {
    this.replace(covered && covered !== token ? [covered] : [], token);
    if (this.#held.size > HELD_MAX && !this.#merging) this.merged(this.cluster.deadline()).catch(ignore);
  }

  /** Returns at most one token, which covers all that are held now. Concurrent callers share the work. */
  async merged(deadline: Deadline): Promise<string[]> {
    // A merge that began before this call may lack some of the tokens.
    for (let stale = this.#merging; this.#held.size > 1;) {
      const running = this.#merging;
      if (!running) {
        this.#merging = this.#merge(deadline).finally(() => {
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

  async #merge(deadline: Deadline): Promise<string[]> {
    let tokens = [...this.#held];
    while (tokens.length > 1) {
      const group = firstFitting(tokens, MERGE_BODY_MAX);
      const token = await mergeAtNode(this.cluster, group, "", deadline);
      this.replace(group, token);
      tokens = [token, ...tokens.slice(group.length)];
    }
    return tokens;
  }

  /** Returns the session's text. The node shortens it, or marks it as having a write in doubt. */
  async export(maxLength: number | undefined, inDoubt: boolean, deadline: Deadline): Promise<string> {
    const tokens = await this.merged(deadline);
    const [token = ""] = tokens;
    const complete = !inDoubt && token.length <= (maxLength ?? Infinity);
    if (token && complete) return token;
    const query = parameter("max_length", maxLength) + parameter("in_doubt", inDoubt);
    return mergeAtNode(this.cluster, tokens, query, deadline).catch((error: unknown) => {
      // Until an upgrade from release 4 is finished, nodes cannot create an empty token.
      if (complete && hasCode(error, "PATH_UNKNOWN", "VERSION_UNSUPPORTED")) return token;
      throw error;
    });
  }
}

async function mergeAtNode(cluster: Cluster, tokens: string[], query: string, deadline: Deadline) {
  const request = { method: "POST", path: "session", query, body: tokens.join(","), untimed: true } as const;
  return ((await cluster.call(request, deadline)).body as { token: string }).token;
}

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
