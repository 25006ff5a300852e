// The views of the console, in the order of the navigation.
//
// A view is a class that fills the section with its id. The shell creates it when it is first shown,
// with `new View(section, app)`, and calls these methods while it is visible:
//
// - `open(parameters)`, if defined, when the user arrives or follows a link within the view;
// - `refresh(cluster)` after that and after each poll. It may be async, and throws if it fails.
//
// `needs` names a feature of /api/playground, and `token` marks the views that show nothing without one.

import {KeyBrowser} from './keys/keys.js';
import {KeyspaceTable} from './keyspaces.js';
import {Nodes} from './nodes.js';
import {Overview} from './overview.js';
import {Playground} from './playground/playground.js';
import {Ring} from './ring/ring.js';

export const VIEWS = [
  {id: 'overview', title: 'Overview', group: 'Cluster', View: Overview},
  {id: 'ring', title: 'Ring', group: 'Cluster', View: Ring},
  {id: 'nodes', title: 'Nodes and shards', group: 'Cluster', View: Nodes},
  {id: 'keyspaces', title: 'Keyspaces', group: 'Data', View: KeyspaceTable},
  {id: 'keys', title: 'Keys', group: 'Data', View: KeyBrowser, needs: 'api', token: true},
  {id: 'playground', title: 'Playground', group: 'Data', View: Playground, needs: 'on', token: true},
];
