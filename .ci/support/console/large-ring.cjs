// A generated response of /api/ring: 12 nodes in three regions, with 16 shards, during moves and a partition.

const REGIONS = ['eu', 'us', 'ap'];

/** Returns the ring as n1 sees it while it cannot reach the nodes of ap. `name` turns a number into a node id. */
exports.largeRing = (name = number => `n${number}`) => {
  let seed = 1;
  const random = bound => (seed = (seed * 48271) % 2147483647) % bound;
  const ids = Array.from({length: 12}, (_, i) => name(i + 1));
  const silent = ids.slice(8);
  const placed = () => ({replicas: REGIONS.map((_, region) => ids[4 * region + random(4)]), next: [], planned: []});
  const movedTo = (id, {replicas}) => [id, ...replicas.slice(1)];
  const shards = Array.from({length: 16}, (_, id) => {
    const placement = placed();
    const reports = placement.replicas.slice(0, 2).map(node => ({node, stopped: false}));
    return {id, serving: true, state: 'led', leader: placement.replicas[id % 2], first: 16 * id, count: 16, ...placement, reports};
  });
  Object.assign(shards[5], {state: 'no_leader', leader: ''});
  const joining = ids.find(id => !shards[2].replicas.includes(id));
  shards[2].next = movedTo(joining, shards[2]);
  shards[2].reports.push({node: joining, stopped: false, copied_bytes: 5 << 20});
  const slices = Array.from({length: 256}, placed);
  slices.slice(40, 72).filter(slice => slice.replicas[0] !== ids[3]).forEach((slice, i) => {
    slice.planned = movedTo(ids[3], slice);
    slice.next = i < 10 ? slice.planned : [];
  });
  return {
    seen_by: ids[0],
    epoch: 9,
    nodes: ids.map((id, i) => ({
      id, region: REGIONS[i >> 2], zone: 'a', address: `10.0.0.${i + 1}:7400`, ...(i < 8 ? {responds: true, unreachable: silent} : {responds: false}),
    })),
    shards: [...shards, {...shards[11], id: 16, serving: false, first: 0, count: 0}],
    migrations: [{source: 11, target: 16, switched: false, canceled: false, first: 184, count: 8, copied_bytes: 3 << 20}],
    slices,
    keyspaces: Array.from({length: 200}, (_, i) => ({name: `tenant_${i}`, mode: i % 2 ? 'eventual' : 'strong'})),
  };
};
