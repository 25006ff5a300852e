// The addresses of views, such as #/keyspaces?name=orders.

/** The sections of the single page of earlier releases, whose links keep working. */
const FORMER = new Map([['traffic', 'overview'], ['slices', 'ring'], ['shards', 'nodes'], ['members', 'nodes'], ['regions', 'nodes']]);

/** Returns the address of a view. Empty parameters are left out. */
export function link(view, parameters = {}) {
  const query = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value || value === 0)));
  return `#/${view}${query && `?${query}`}`;
}

/** Returns the view and the parameters of the page's address. */
export function currentRoute() {
  const [, view, query] = /^#?\/?([^?]*)\??(.*)$/.exec(location.hash);
  return {view: FORMER.get(view) ?? (view || 'overview'), parameters: new URLSearchParams(query)};
}

/**
 * Records changed parameters of the current view in the address, without calling its `open`.
 * With `push`, the back button returns to the previous parameters.
 */
export function remember(changes, {push = false} = {}) {
  const {view, parameters} = currentRoute();
  const address = link(view, {...Object.fromEntries(parameters), ...changes});
  if (address !== location.hash) {
    history[push ? 'pushState' : 'replaceState'](null, '', address);
  }
}
