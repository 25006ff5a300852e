// The stages of slow requests: their names, their sums, and their bars.

import {html} from '../dom.js';
import {micros} from '../format.js';

/** The stages in their usual order, each with the cause that it suggests. */
const STAGES = new Map([
  ['admission', {color: 'color-8', cause: 'waiting to be served: the node is overloaded or short of CPU'}],
  ['queue', {color: 'color-14', cause: 'waiting for a thread or a place in the log'}],
  ['lock_wait', {color: 'color-3', cause: 'waiting for a row that another request held'}],
  ['log_sync', {color: 'color-1', cause: 'waiting for the disk of the node that served the request'}],
  ['replication', {color: 'color-0', cause: 'waiting for other nodes: their links or their disks'}],
  ['apply', {color: 'color-4', cause: 'executing committed writes'}],
  ['read', {color: 'color-2', cause: 'reading rows, as in large scans'}],
  ['response', {color: 'color-5', cause: 'completing the response'}],
]);

export function describe(stage) {
  return {name: stage.replace('_', ' ') || 'other', color: 'color-8', cause: '', ...STAGES.get(stage)};
}

export const longestOf = stages => stages.reduce((longest, each) => (each.micros > longest.micros ? each : longest), {stage: '', micros: 0});

/** Returns the requests' total time in each stage, longest first, with what they waited for the most. */
export function totalsOf(requests) {
  const totals = new Map();
  for (const {stage, micros: time, waited_for: cause} of requests.flatMap(request => request.stages)) {
    const total = totals.get(stage) ?? {stage, micros: 0, causes: new Map()};
    total.micros += time;
    if (cause) {
      total.causes.set(cause, (total.causes.get(cause) ?? 0) + time);
    }
    totals.set(stage, total);
  }
  return [...totals.values()]
    .map(({stage, micros: time, causes}) => ({stage, micros: time, waited_for: [...causes].find(([, part]) => part > time / 2)?.[0] ?? ''}))
    .sort((a, b) => b.micros - a.micros);
}

/** Returns a bar with one segment per stage. */
export function stageBar(stages) {
  const order = [...STAGES.keys()];
  const sorted = [...stages].sort((a, b) => order.indexOf(a.stage) - order.indexOf(b.stage));
  const text = ({stage, micros: time}) => `${describe(stage).name} ${micros(time)}`;
  const bar = html('div', 'stages', ...sorted.map(each => {
    const segment = html('span', describe(each.stage).color);
    segment.style.flexGrow = each.micros;
    segment.title = text(each);
    return segment;
  }));
  bar.role = 'img';
  bar.ariaLabel = sorted.map(text).join(', ');
  return bar;
}
