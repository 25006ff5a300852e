// Pure functions of the response of /api/ring. A placement is a shard or a slice: its replicas, the
// `next` ones of a move in progress, and the `planned` ones.

export const SLICES = 256;

const SHORT_ID_MAX = 3;
const ORDER = new Intl.Collator('en', {numeric: true});

/** Returns the nodes that hold a placement or are going to. */
export const membersOf = ({replicas, next, planned}) => [...new Set([...replicas, ...next, ...planned])];

export const isMoving = ({next, planned}) => next.length + planned.length > 0;

/** Returns 'held', 'leaving', 'joining' or 'planned', or null if the node has no part in the placement. */
export function roleOf({replicas, next, planned}, id) {
  if (replicas.includes(id)) {
    return [planned, next, replicas].find(set => set.length > 0).includes(id) ? 'held' : 'leaving';
  }
  return (next.includes(id) && 'joining') || (planned.includes(id) && 'planned') || null;
}

/** Formats the slices of a shard or a migration. */
export const rangeOf = ({first, count}) => (count > 1 ? `${first}–${first + count - 1}` : String(count ? first : 'none'));

/** Returns the runs of equal values, except null, as `{first, count, value}`. */
export function runsOf(values) {
  const runs = [];
  values.forEach((value, i) => (i > 0 && value === values[i - 1] ? runs.at(-1).count++ : runs.push({first: i, count: 1, value})));
  return runs.filter(run => run.value !== null);
}

export class Model {
  constructor(ring) {
    Object.assign(this, ring);
    this.self = ring.seen_by;
    this.regions = [...new Set(ring.nodes.map(node => node.region))];
    const rank = node => this.regions.indexOf(node.region);
    this.nodes = [...ring.nodes].sort((a, b) => rank(a) - rank(b) || ORDER.compare(a.id, b.id));
  }

  node(id) {
    return this.nodes.find(node => node.id === id);
  }

  shard(id) {
    return this.shards.find(shard => shard.id === id);
  }

  shardOf(slice) {
    return this.shards.find(({first, count}) => slice >= first && slice < first + count);
  }

  responds(id) {
    return Boolean(this.node(id)?.responds);
  }

  /** Returns the node's name in the drawing, which numbers the nodes if any id is too long for it. */
  label(id) {
    return this.nodes.every(node => node.id.length <= SHORT_ID_MAX) ? id : String(this.nodes.indexOf(this.node(id)) + 1);
  }

  /** Returns the links that at least one end has tested, as the nodes `a` and `b`, and whether the link is `cut`. */
  links() {
    return this.nodes.flatMap((a, i) => this.nodes.slice(i + 1)
      .filter(b => a.unreachable || b.unreachable)
      .map(b => ({a, b, cut: Boolean(a.unreachable?.includes(b.id) || b.unreachable?.includes(a.id))})));
  }

  /** Returns the kinds of requests, each with a test of whether the nodes in reach can serve it for a shard. */
  shardServices() {
    const readable = shard => shard.reports.some(report => (
      shard.replicas.includes(report.node) && !report.stopped && report.copied_bytes === undefined));
    return [['Writes and strong reads', shard => shard.state === 'led'], ['Reads that may be stale', readable]];
  }

  /** Returns the same for a slice. During a move, a write needs its quorum in both sets of replicas. */
  sliceServices() {
    const {region} = this.node(this.self) ?? {};
    const isLocal = id => this.node(id)?.region === region;
    const quorum = (needed, counts = () => true) => ({replicas, next}) => (next.length > 0 ? [replicas, next] : [replicas])
      .map(set => set.filter(counts))
      .every(set => set.filter(id => this.responds(id)).length >= needed(set.length));
    const majority = size => Math.floor(size / 2) + 1;
    const regional = this.regions.length > 1 && this.slices.some(slice => slice.replicas.some(isLocal));
    return [
      ['Quorum one', quorum(() => 1)],
      ...(regional ? [[`Local majority in ${region}`, quorum(majority, isLocal)]] : []),
      ['Quorum majority', quorum(majority)],
      ['Quorum all', quorum(size => size)],
    ];
  }
}
