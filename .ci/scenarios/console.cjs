// The scenarios of .ci/scenarios/console, which starts a suitable cluster for each.
//
// A scenario takes the cluster through stages. At each, it runs the function of that name in every
// group of views that has one. CONSOLE_GROUPS selects groups, for example "shell,ring".

const {run} = require('../support/browser.cjs');
const {ConsolePage, kill, kv} = require('../support/console/page.cjs');

const GROUPS = (process.env.CONSOLE_GROUPS ?? 'shell,keys,playground,ring,cluster,requests,indexes,large').split(',').map(name => require(`../support/console/${name}.cjs`));

async function stage(name, ui) {
  for (const group of GROUPS) {
    await group[name]?.(ui);
  }
}

async function signIn(ui, user, ...rights) {
  kv('user', 'set', user, ...rights);
  await ui.signIn(kv('user', 'token', user));
  await ui.sees('#sign-out');
}

async function signOut(ui) {
  await Promise.all([ui.page.waitForEvent('load'), ui.press('Sign out')]);
}

const scenarios = {
  async cluster(ui) {
    await stage('healthy', ui);
    kill('n3');
    await stage('nodeDown', ui);
    kill('n2');
    await stage('minority', ui);
    kill('n1');
    await ui.sees('#health', 'Disconnected');
  },

  async regions(ui) {
    await stage('connected', ui);
    kv('region', 'cut', 'ap');
    await stage('partitioned', ui);
    kv('region', 'heal');
    await stage('healed', ui);
  },

  async playgroundOnly(ui) {
    kv('keyspace', 'create', 'orders');
    await stage('playgroundOnly', ui);
  },

  statusOnly: ui => stage('statusOnly', ui),

  async securedApiOnly(ui) {
    await ui.signIn('mistyped');
    await ui.sees('#access-error', 'UNAUTHENTICATED');
    await ui.capture('sign-in');
    await signIn(ui, 'operator', '--admin', '*');
    await stage('administrator', ui);
    await signOut(ui);
    await signIn(ui, 'reader', '--read', 'orders');
    await stage('reader', ui);
    await signOut(ui);
    await stage('anonymous', ui);
  },
};

run(scenarios[process.argv[2]], ConsolePage);
