// Pure functions that explain the playground's responses in words.

import {truncate} from '../bytes.js';
import {count, list} from '../format.js';

const VALUE_LENGTH_MAX = 300;

const verb = (names, one, more) => `${list(names)} ${names.length === 1 ? one : more}`;

/** Describes a request. */
export function describeRequest({verb: what, keyspace, key, value, level, quorum, region}) {
  const terms = [level && `level ${level}`, quorum && `quorum ${quorum}`, region && `from ${region}`].filter(Boolean);
  const sent = what === 'put' ? ` = ${truncate(value, VALUE_LENGTH_MAX)}` : '';
  return `${what} ${key}${sent}\nin ${keyspace}${terms.length > 0 ? `, ${terms.join(', ')}` : ''}`;
}

/** Describes the result of a request. */
export function outcome({request, error, found, value, escaped, superseded}) {
  if (error) {
    const unknown = request.verb === 'get' ? 'No response' : 'Outcome unknown';
    return `${error.outcome === 'refused' ? 'Refused' : unknown}: ${error.code}`;
  }
  if (request.verb === 'get') {
    return found ? `${truncate(value, VALUE_LENGTH_MAX)}${escaped ? ' (binary, escaped)' : ''}` : 'Row not found.';
  }
  if (superseded) {
    return 'Superseded: the row already has a newer write.';
  }
  return request.verb === 'put' ? 'Stored.' : 'Deleted.';
}

/** Groups several nodes by their response for the same row. */
export function comparison(answers) {
  return groupByResult(answers)
    .map(group => `${list(group.map(answer => answer.node))} returned: ${outcome(group[0])}`)
    .join('\n');
}

/** Groups responses by their outcome and their whole value, which outcome() may truncate. */
function groupByResult(answers) {
  const groups = new Map();
  for (const answer of answers) {
    const result = JSON.stringify([outcome(answer), answer.value]);
    groups.set(result, [...groups.get(result) ?? [], answer]);
  }
  return [...groups.values()];
}

/** Explains whether the nodes' responses agree. */
export function agreement(answers) {
  return groupByResult(answers).length === 1
    ? 'All nodes agree.'
    : 'The nodes disagree. Weak levels and small quorums allow this until the replicas converge.';
}

/** Summarizes how a request was served. */
export function basis({error, receipt}) {
  if (error || !receipt) {
    return '–';
  }
  switch (receipt.path) {
    case 'log': return 'the Raft log on a majority';
    case 'term_check': return `${receipt.by_leader ? 'the leader' : 'a follower'}, confirmed by ${list(receipt.replicas)}`;
    case 'local': return `a local read on ${receipt.served_by}, ${age(receipt)}`;
    default: return `${list(receipt.replicas)}; ${receipt.replicas_needed} required`;
  }
}

function age({staleness_bound_millis: millis}) {
  return millis === undefined ? 'of unknown staleness' : `at most ${count(millis)} ms stale`;
}

/** Explains a response in detail. */
export function explain(answer, nodes) {
  const {error, receivedBy, node, receipt, holders, millis} = answer;
  const others = nodes.filter(id => !holders.includes(id));
  return [
    receivedBy !== node && `${receivedBy} forwarded the request to ${node}.`,
    error ? explainError(answer) : receipt && explainReceipt(answer),
    receipt?.regions?.length > 0 && `The response relies on replicas in ${list(receipt.regions)}.`,
    receipt && others.length > 0 && `${verb(others, 'has', 'have')} no replica of this row.`,
    `The round trip took ${count(Math.max(1, Math.round(millis)))} ms.`,
  ].filter(Boolean).join(' ');
}

function explainReceipt({request, receipt, holders}) {
  const {served_by: node, replicas, replicas_needed: needed, hinted} = receipt;
  switch (receipt.path) {
    case 'log':
      return `${node} is the leader. The write is in the on-disk log of a majority, so it survives the loss of any minority.`;
    case 'term_check':
      return `A majority confirmed that ${node} ${receipt.by_leader ? 'is' : 'has caught up with'} the leader, so the read reflects every write acknowledged before it began.`;
    case 'local': {
      const waited = receipt.waited_micros >= 1000
        ? `, after waiting ${count(Math.round(receipt.waited_micros / 1000))} ms to catch up` : '';
      return `${node} read its local replica without contacting other nodes${waited}; the data was ${age(receipt)}.`;
    }
    default:
      return quorum(request, node, replicas, needed, hinted, holders);
  }
}

function quorum(request, node, replicas, needed, hinted, holders) {
  const of = `${needed} of ${holders.length} replicas had to respond`;
  if (request.verb === 'get') {
    const alone = replicas.length === 1 ? ' Other replicas may have a newer write.' : ' The newest write among them wins.';
    return `${of}, and ${list(replicas)} did.${alone}`;
  }
  const kept = hinted.length > 0 ? ` ${node} stored a hint for ${list(hinted)}.` : '';
  const alone = hinted.length === 0 && replicas.length === 1 && holders.length > 1
    ? ' The other replicas receive it as soon as they are reachable.' : '';
  return `${of}, and ${list(replicas)} stored it.${kept}${alone}`;
}

const ADVICE = {
  OUTCOME_UNKNOWN: 'The write was sent and may still be applied. Read the row before writing it again.',
  NOT_CAUGHT_UP: 'This session has seen newer data on another node, so the read fails instead of returning older data. A new session can read it.',
  BOUND_NOT_MET: 'The node cannot prove that its data is within the staleness bound, so it rejects the read.',
};

function explainError({request, error, mode, holders, node}) {
  const leaderless = mode === 'strong' && ['NOT_LEADER', 'UNAVAILABLE'].includes(error.code);
  const advice = leaderless ? leaderAdvice(error) : ADVICE[error.code];
  const none = request.verb !== 'get' && error.outcome === 'refused' ? ' Nothing was written.' : '';
  return [`${holders.length > 0 ? `${node} responded: ` : ''}${sentence(error.message)}${none}`, advice].filter(Boolean).join(' ');
}

function leaderAdvice({try_node: leader}) {
  return leader
    ? `Only the leader, ${leader}, serves puts and strong gets.`
    : 'Without a majority there is no leader, so puts and strong gets fail. Reads at weaker levels still succeed.';
}

function sentence(message) {
  return /[.!?]$/.test(message) ? message : `${message}.`;
}

/** Describes the state of the links and suggests what to try next. */
export function situation(nodes, links, wasCut) {
  if (!links) {
    return 'Put a row and get it through each node, at each level. The diagram shows which nodes were contacted and which responded.'
      + ' To isolate nodes from this page, start a cluster with kv demo --console.';
  }
  const texts = [];
  if (links.cut.length > 0) {
    const left = nodes.filter(node => !links.cut.includes(node));
    const majority = left.length > nodes.length / 2;
    texts.push(
      `${verb(links.cut, 'is', 'are')} isolated from the other nodes, but this page can still reach every node.`,
      majority
        ? `STRONG keyspaces choose consistency: ${verb(left, 'stays', 'stay')} available, after a leader election of a few seconds if necessary, and ${verb(links.cut, 'refuses', 'refuse')} puts.`
        : 'STRONG keyspaces choose consistency: no side has a majority, so no node accepts puts.',
      'EVENTUAL keyspaces let you choose: at quorum one both sides respond and may diverge; at majority only a side with a majority responds.');
  }
  if (links.paused.length > 0) {
    texts.push(`${verb(links.paused, 'is', 'are')} paused. The other nodes cannot distinguish this from a network partition or a slow node.`);
  }
  if (texts.length > 0) {
    return texts.join(' ');
  }
  return wasCut
    ? 'All nodes are connected again and are converging. Get the row through each node: the later of two EVENTUAL writes wins.'
    : 'All nodes are connected. Put a row, isolate a node, put another value through a node on each side, and get the row through each node.';
}
