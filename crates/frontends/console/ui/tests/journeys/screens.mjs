// Every page of a cluster that has had a bad day, in light, in dark and on a phone. PICTURES names a folder for them.

import { dummy, end } from '../support/cluster.mjs';
import { journey } from '../support/journey.mjs';
import { signedIn } from '../support/screen.mjs';

const watched = (id, more = '') => dummy(id, `${more} op monitor interval=2s timeout=20s`);
const SHOP = [
  ...['storage', 'vip', 'cache', 'backup', 'reports'].map((id) => watched(id)),
  watched('website', 'description="The shop" params fake=/etc/shop.conf passwd=hunter2 meta migration-threshold=3 failure-timeout=10min utilization memory=2000'),
  'primitive db ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted',
  'clone database db meta promotable=true',
  'group frontend vip website',
  'tag nightly backup reports',
  'colocation frontend-with-storage inf: frontend storage',
  'order storage-first Mandatory: storage frontend',
  'order database-first Optional: database:promote frontend:start',
  'order cache-last Mandatory: frontend cache',
  'location frontend-home frontend 60: node3',
  'location frontend-spare frontend 40: node2',
  'location backup-at-tape backup rule -inf: #uname ne node3',
  'node 2: node2 utilization memory=16000',
  'rsc_defaults resource-stickiness=100',
];

const PAGES = {
  overview: '',
  resources: 'resources',
  resource: 'resource/website',
  stopped: 'resource/backup',
  node: 'node/node2',
  constraints: 'constraints/frontend',
  versions: 'history/configuration',
  events: 'history/everything?filter=website',
  plans: 'history/plans',
  settings: 'settings',
  add: 'add',
  wizard: 'wizard/apache',
  incidents: 'history',
};

journey('all screens', async () => {
  const { cluster, screen } = await signedIn(SHOP);
  await screen.go('nodes');
  await screen.sees('backup stays down');
  await screen.check('nodes');
  await screen.go('node/node3');
  await screen.press('Standby…');
  await screen.check('preview');
  await screen.press('Cancel');
  await screen.go('add/resource/website');
  await screen.card('Operations').waitFor();
  await screen.check('new-resource');

  await screen.applyByHand({ do: 'disable', resource: 'reports' });
  await cluster.settle();
  await end(cluster.daemons.node3);
  await screen.sees('node3 is offline');
  await cluster.settle();
  await cluster.crash('website', 'node2');
  await screen.sees('website failed on node2');
  await cluster.settle();
  for (const [name, place] of Object.entries(PAGES)) {
    await screen.go(place);
    await screen.check(name);
    if (!place) await screen.press('Mark as read');
  }
  await screen.find('link', /^Transition and scores/, screen.find('article', 'node3 was lost')).click();
  await screen.card('Steps').waitFor();
  await screen.check('plan');
});
