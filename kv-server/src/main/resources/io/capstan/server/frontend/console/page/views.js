// The views of the console, in the order of the navigation.
//
// A view is a class that fills the section with its id. The shell creates it when it is first shown,
// with `new View(section, app)`, and calls these methods while it is visible:
//
// - `open(parameters)`, if defined, when the user arrives or follows a link within the view;
// - `refresh(cluster)` after that and after each poll. It may be async, and throws if it fails.
//
// `needs` names a feature of /api/playground, and `token` marks the views that show nothing without one.

import {Consumers} from './activity/consumers.js';
import {Operations} from './activity/operations.js';
import {Nodes} from './cluster/nodes.js';
import {Overview} from './cluster/overview.js';
import {Settings} from './cluster/settings.js';
import {KeyBrowser} from './keys/keys.js';
import {Keyspaces} from './keyspaces/keyspaces.js';
import {Playground} from './playground/playground.js';
import {HotKeys} from './requests/hot.js';
import {SlowRequests} from './requests/slow.js';
import {Ring} from './ring/ring.js';

export const VIEWS = [
  {id: 'overview', title: 'Overview', group: 'Cluster', View: Overview},
  {id: 'ring', title: 'Ring', group: 'Cluster', View: Ring},
  {id: 'nodes', title: 'Nodes and shards', group: 'Cluster', View: Nodes},
  {id: 'operations', title: 'Operations', group: 'Cluster', View: Operations},
  {id: 'settings', title: 'Settings', group: 'Cluster', View: Settings},
  {id: 'slow', title: 'Slow requests', group: 'Requests', View: SlowRequests},
  {id: 'hot', title: 'Hot keys and conflicts', group: 'Requests', View: HotKeys},
  {id: 'keyspaces', title: 'Keyspaces', group: 'Data', View: Keyspaces},
  {id: 'consumers', title: 'Consumers', group: 'Data', View: Consumers},
  {id: 'keys', title: 'Keys', group: 'Data', View: KeyBrowser, needs: 'api', token: true},
  {id: 'playground', title: 'Playground', group: 'Data', View: Playground, needs: 'on', token: true},
];
