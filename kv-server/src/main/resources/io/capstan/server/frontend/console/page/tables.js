// The rows of tables whose headings are in the page's markup.

import {html, set} from './dom.js';

/** Returns the column headings. */
export function titlesOf(body) {
  return [...body.parentElement.querySelectorAll('thead th')].map(title => title.textContent);
}

/** Creates an empty row. On a narrow screen, each cell shows its own heading. */
export function row(titles) {
  const cells = titles.map((title, i) => {
    const cell = html(i === 0 ? 'th' : 'td');
    set(cell, i === 0 ? {scope: 'row'} : {'data-title': title});
    return cell;
  });
  return html('tr', '', ...cells);
}
