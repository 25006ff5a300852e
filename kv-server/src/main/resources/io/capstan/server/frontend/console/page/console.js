// The shell: shows the view that the address names, and polls the node for it.

import {App} from './app.js';
import {html, set, show} from './dom.js';
import {clock} from './format.js';
import {healthOf, isMinority, reachOf} from './health.js';
import {currentRoute, link} from './routes.js';
import {VIEWS} from './views.js';

const PAUSE_MILLIS = 1500;

const SETTINGS = {api: 'http-api=true or playground=true', on: 'playground=true'};

const find = selector => document.querySelector(selector);

const app = new App();
const instances = new Map();
const refreshing = new Set();
let lastResponse = Date.now();
let signInRequested = false;

/** The view that is visible and has been opened with the current address, or null. */
let opened = null;

async function poll() {
  if (document.hidden) {
    document.addEventListener('visibilitychange', poll, {once: true});
    return;
  }
  await update().finally(() => setTimeout(poll, PAUSE_MILLIS));
}

async function update() {
  try {
    await app.refresh();
  } catch (failure) {
    console.warn(failure);
    showHealth({tone: 'bad', title: 'Disconnected', detail: ''});
    showConnection('bad', `This node has not responded since ${clock(lastResponse)}. The data shown is out of date.`
      + ' Every other node serves this console too.');
    find('main').classList.add('stale');
    return;
  }
  lastResponse = Date.now();
  const {cluster} = app;
  find('main').classList.remove('stale');
  showHealth(healthOf(cluster, app.problems));
  showConnection(isMinority(cluster) ? 'bad' : 'warning', reachOf(cluster));
  show(find('#cluster'), `Cluster ${cluster.cluster_id}\nEpoch ${cluster.epoch}`);
  const paused = opened && isSelecting();
  show(find('#summary'), paused ? 'Paused while text is selected' : `As seen by ${cluster.answered_by}`);
  if (!paused) {
    showView();
  }
}

function isSelecting() {
  const selection = getSelection();
  return !selection.isCollapsed && selection.containsNode(find(`#${opened.id}`), true);
}

function showHealth({tone, title, detail}) {
  set(find('#health'), {class: `badge ${tone}`, title: detail, hidden: null});
  show(find('#health'), title);
}

function showConnection(tone, text) {
  set(find('#connection'), {class: `notice ${tone}`});
  show(find('#connection'), text);
}

const isEnabled = view => !view.needs || Boolean(app.features[view.needs]);

function showView() {
  if (!app.cluster) {
    return;
  }
  const route = currentRoute();
  const view = VIEWS.find(({id}) => id === route.view);
  const needsToken = Boolean(view?.token) && isEnabled(view) && app.locked;
  const visible = view && isEnabled(view) && !needsToken ? view : null;
  showFrame(view, visible);
  find('#sign-in').hidden = !(needsToken || (signInRequested && app.locked));
  find('#sign-in-open').hidden = !app.locked || needsToken;
  find('#sign-out').hidden = !app.api.token;
  if (visible) {
    refresh(visible, route.parameters);
  } else {
    opened = null;
  }
}

function showFrame(view, visible) {
  const title = view?.title ?? 'Not found';
  const {alarms, cluster_id: id} = app.cluster;
  show(find('#title'), title);
  document.title = `${alarms.length > 0 ? `(${alarms.length}) ` : ''}${title} – ${id} – Capstan`;
  for (const each of VIEWS) {
    find(`#${each.id}`).hidden = each !== visible;
    set(find(`nav [href="${link(each.id)}"]`), {hidden: isEnabled(each) ? null : '', 'aria-current': each === view ? 'page' : null});
  }
  const disabled = view && !isEnabled(view) ? `This view needs a node that was started with ${SETTINGS[view.needs]}.` : '';
  show(find('#unavailable'), view ? disabled : 'The console has no view at this address.');
}

/** Opens the view if necessary, and refreshes it unless its last refresh is still running. */
async function refresh(view, parameters) {
  if (!instances.has(view)) {
    instances.set(view, new view.View(find(`#${view.id}`), app));
  }
  if (opened !== view) {
    opened = view;
    instances.get(view).open?.(parameters);
    // On a phone, the navigation scrolls sideways.
    find('nav').scrollLeft = find('nav [aria-current]').offsetLeft - innerWidth / 3;
  }
  if (refreshing.has(view)) {
    return;
  }
  refreshing.add(view);
  try {
    await instances.get(view).refresh(app.cluster);
    showProblem(view, '');
    if (!find('main.stale')) {
      showHealth(healthOf(app.cluster, app.problems));
    }
  } catch (failure) {
    if (failure.code === 'UNAUTHENTICATED' && app.api.token) {
      signOut();
    }
    showProblem(view, `This view could not be updated. ${failure.message}`);
    if (!failure.code) {
      reportError(failure);
    }
  } finally {
    refreshing.delete(view);
  }
}

function showProblem(view, text) {
  if (view === opened) {
    show(find('#problem'), text);
  }
}

/** Reloads the page, which discards the token together with everything that was read with it. */
function signOut() {
  location.reload();
}

function buildNavigation() {
  for (const group of new Set(VIEWS.map(view => view.group))) {
    const links = VIEWS.filter(view => view.group === group).map(view => {
      const anchor = html('a', '', view.title);
      set(anchor, {href: link(view.id), hidden: view.needs ? '' : null});
      return anchor;
    });
    find('nav').append(html('p', '', group), ...links);
  }
}

addEventListener('hashchange', () => {
  const moved = currentRoute().view !== opened?.id;
  opened = null;
  show(find('#problem'), '');
  showView();
  // A link within a view may have hidden itself, and so lost the focus.
  if (moved || document.activeElement === document.body || !document.activeElement.offsetParent) {
    find('#title').focus();
    scrollTo(0, 0);
  }
});

find('#skip').addEventListener('click', event => {
  event.preventDefault();
  find('#title').focus();
});

find('#sign-in-open').addEventListener('click', () => {
  signInRequested = !signInRequested;
  showView();
  find('[name=token]').focus();
});

find('#sign-in').addEventListener('submit', async event => {
  event.preventDefault();
  const token = event.target.elements.token.value.trim();
  event.target.reset();
  const error = await app.signIn(token);
  show(find('#access-error'), error ? `${error.code}: ${error.message}` : '');
  if (!error) {
    opened = null;
    showView();
    find('#title').focus();
  }
});

find('#sign-out').addEventListener('click', signOut);

buildNavigation();
poll();
