// The time that the serving node spent in each stage of a request.

import {html} from '../dom.js';
import {micros} from '../format.js';

/** Shows the stages of a receipt. A failed request has none, and neither has one that an earlier release served. */
export function showStages(panel, receipt) {
  const stages = receipt?.stages ?? [];
  const total = stages.reduce((sum, stage) => sum + stage.micros, 0);
  panel.hidden = stages.length === 0;
  panel.querySelector('h3').textContent = panel.hidden ? '' : `${micros(total)} on ${receipt.served_by}`;
  panel.querySelector('ol').replaceChildren(...stages.map(stage => {
    const bar = html('span');
    bar.style.width = `${(100 * stage.micros) / Math.max(1, total)}%`;
    const name = html('span', '', stage.stage.replace('_', ' '), html('span', 'muted', stage.waited_for ? ` (${stage.waited_for})` : ''));
    return html('li', '', name, html('span', 'share', bar), html('span', 'number', micros(stage.micros)));
  }));
}
