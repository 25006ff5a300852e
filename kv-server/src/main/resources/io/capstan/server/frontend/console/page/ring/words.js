// Pure functions that describe the ring in words. They state only what the nodes in reach have reported.

import {bytes, list, plural} from '../format.js';
import {isMoving, membersOf, rangeOf, roleOf} from './model.js';

export const SHARD_STATES = {
  leader_silent: 'leader out of reach',
  no_leader: 'no leader',
  no_majority: 'no majority in reach',
};

const ROLES = {joining: 'being copied', planned: 'planned', leaving: 'leaving'};

export function describeShard(model, {state, leader, replicas, serving}) {
  const responding = `${replicas.filter(id => model.responds(id)).length} of ${replicas.length} replicas`;
  return {
    led: `${leader} leads it.`,
    leader_silent: `Its replicas name ${leader} as the leader, but ${model.self} gets no response from ${leader}.`,
    no_leader: `It has no leader, although ${responding} respond.`,
    no_majority: `${model.self} reaches ${responding}, too few for a leader. The others may have one.`,
  }[state] + (serving ? '' : ' It serves no requests.');
}

/** Describes a node's replica of a shard or of a slice. */
export function describeReplica(model, placement, id) {
  const role = roleOf(placement, id);
  const report = placement.reports?.find(({node}) => node === id);
  if (!model.responds(id)) {
    return role === 'held' ? 'no response' : `no response, ${role === 'leaving' ? role : 'planned'}`;
  }
  if (report?.stopped) {
    return 'stopped';
  }
  if (report?.copied_bytes !== undefined) {
    return `being copied, ${bytes(report.copied_bytes)} so far`;
  }
  const leads = placement.state === 'led' && placement.leader === id;
  return [leads && 'leader', ROLES[role]].filter(Boolean).join(', ') || (placement.state === 'led' ? 'follower' : 'responds');
}

/** Lists the replicas, and describes those that are not simply there. */
export function listReplicas(model, placement) {
  return membersOf(placement).map(id => {
    const state = describeReplica(model, placement, id);
    return state === 'follower' || state === 'responds' ? id : `${id} (${state})`;
  }).join(', ');
}

export function describeLinks({responds, unreachable}) {
  if (!unreachable) {
    return responds ? 'Unknown: its release does not test links' : 'Unknown';
  }
  return unreachable.length > 0 ? `Cannot reach ${list(unreachable)}` : 'Reaches all nodes';
}

/** Returns one sentence for each migration and moving shard, and one for all moving slices. */
export function describeMoves(model) {
  const slices = model.slices.filter(isMoving);
  const copying = new Set(slices.flatMap(slice => slice.next.filter(id => !slice.replicas.includes(id))));
  return [
    ...model.migrations.map((migration, i) => describeMigration(migration, i === 0)),
    ...model.shards.filter(isMoving).map(shard => describeMove(model, shard)),
    slices.length > 0 && `${plural(slices.length, 'slice')} of the EVENTUAL keyspaces ${slices.length === 1 ? 'has' : 'have'} yet to move.`
      + (copying.size > 0 ? ` Copies to ${list([...copying].sort())} have begun.` : ''),
  ].filter(Boolean);
}

function describeMove(model, shard) {
  const from = shard.replicas.filter(id => roleOf(shard, id) === 'leaving');
  const to = membersOf(shard).filter(id => !shard.replicas.includes(id)).map(id => `${id} (${describeReplica(model, shard, id)})`);
  return `Shard ${shard.id} is moving${from.length > 0 ? ` from ${list(from)}` : ''}${to.length > 0 ? ` to ${list(to)}` : ''}.`;
}

function describeMigration(migration, running) {
  const {source, target, switched, canceled, copied_bytes: copied} = migration;
  const slices = `Slices ${rangeOf(migration)}`;
  if (switched) {
    return `${slices} are now in shard ${target}, and shard ${source} is deleting its copy.`;
  }
  if (canceled) {
    return `The migration of slices ${rangeOf(migration)} from shard ${source} to shard ${target} is being canceled.`;
  }
  const progress = copied === undefined ? '' : `, ${bytes(copied)} so far`;
  return `${slices} ${running ? 'are migrating' : 'will migrate'} from shard ${source} to shard ${target}${progress}.`;
}
