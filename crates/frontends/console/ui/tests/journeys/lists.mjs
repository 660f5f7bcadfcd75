// Actions in the lists of resources and nodes; logs and reports.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Cluster, dummy, serve, until } from '../support/cluster.mjs';
import { journey, quickJourney } from '../support/journey.mjs';
import { accept, Screen, signedIn } from '../support/screen.mjs';

/** Confirms the preview, and gives the operations that followed. */
async function operations({ cluster, screen }) {
  const { last_event } = await cluster.get('status');
  await screen.confirm();
  await until('no temporary constraint is left', async () => !(await cluster.send('cib?section=constraints')).text.includes('cli-'));
  await cluster.settle();
  const done = (await cluster.eventsAfter(last_event)).filter((it) => it.kind === 'operation' && it.fields.action !== 'monitor');
  return done.map(({ fields }) => `${fields.action} ${fields.resource}`).join(', ');
}

quickJourney('in the list: create stopped, rename, start, restart a member, move away; find by address', async () => {
  const setup = await signedIn([dummy('disk'), 'group site disk', 'rsc_defaults resource-stickiness=100']);
  const { cluster, screen } = setup;
  await screen.go('resources');
  await screen.find('link', 'New resource').click();
  await screen.fill({ Agent: 'ocf:pacemaker:Dummy', Name: 'new', Description: 'Shop', 'Create stopped': true, fake: '192.0.2.7', priority: '2' });
  await screen.fill({ 'Group member': true, 'Group, existing or new': 'site' });
  await screen.press('Preview');
  assert.equal(await operations(setup), '');
  await cluster.configure('location near new 1: node2');
  assert.match((await screen.byHand('preview', [{ do: 'restart', resource: 'new' }])).body.message, /cannot be restarted/);
  assert.match((await screen.byHand('preview', [{ do: 'rename', resource: 'site', name: 'shop' }])).body.message, /is running/);
  await screen.go('resources');
  await screen.press('More actions for new');
  await screen.form('Rename…', { 'New name': 'web' });
  assert.match(await accept(setup), /primitive web(?=.*description=Shop)(?=.*priority=2)[^]*location near web/);
  await screen.press('Start…');
  assert.equal(await operations(setup), 'start web');
  await screen.press('More actions for web');
  await screen.check('list-actions');
  await screen.press('Restart…');
  assert.equal(await operations(setup), 'stop web, start web');
  // the page may still show a moment of the restart
  await screen.page.reload();
  await screen.press('More actions for web');
  await screen.form('Move…', {});
  await screen.sees('Move site away from node2');
  assert.equal(await operations(setup), 'stop web, stop disk, start disk, start web');
  await screen.press('Find /');
  await screen.fill({ Name: '192.0.2.7' });
  await screen.find('link', 'fake=192.0.2.7').click();
  await screen.find('heading', 'web').waitFor();
});

journey('a node is stopped and started without fencing, only by root or hacluster, and never at the cost of quorum', async () => {
  const cluster = await Cluster.start([dummy('web'), 'location home web 50: node3']);
  const alice = await Screen.open((await cluster.console()).url, 'alice');
  assert.equal((await alice.applyByHand({ do: 'set-running', node: 'node3', on: false })).status, 403);
  await alice.page.close();
  for (const node of ['--all', 'node1']) assert.equal((await cluster.send('nodes/services', { node, running: false })).status, 400);
  const screen = await Screen.open((await serve(['console', '--port', '0'], { SYSTOLE_SOCKET: cluster.socket() })).url);
  const row = (node) => screen.find('row', new RegExp(`^${node}`));
  await screen.go('nodes');
  await screen.press('Stop…', row('node3'));
  await screen.sees('moves from node3', screen.dialog);
  await screen.confirm();
  await screen.sees('offline', row('node3'));
  await until('the daemon has exited', async () => cluster.daemons.node3.exitCode !== null);
  await cluster.settle();
  await screen.press('Stop…', row('node2'));
  await screen.sees('loss of quorum');
  await screen.press('Cancel');
  await screen.press('Start…', row('node3'));
  await screen.sees(/moves from node. to node3/, screen.dialog);
  await screen.confirm();
  try {
    await screen.find('link', 'web', row('node3')).waitFor();
    assert.deepEqual((await cluster.get('status')).fencing ?? [], []);
  } finally {
    // this daemon is not a child of the test
    await cluster.run(`demo kill node3 --dir ${cluster.folder}`);
  }
});

quickJourney('history: a period, the logs of another node, and a report that is downloaded and opened again', async () => {
  const { cluster, screen } = await signedIn([]);
  cluster.installAgent('test', 'Safe', (text) => text.replace('name="fake"', 'name="pin" private="1"'));
  await cluster.configure('primitive web ocf:test:Safe params pin=hunter1 passwd=hunter2', 'location home web 50: node2');
  await screen.go('history/everything');
  await screen.sees(/web/);
  await screen.fill({ To: '2020-01-01T00:00' });
  await screen.sees('No events.');
  await screen.press('Last hour');
  await screen.find('link', 'Logs and reports').click();
  await screen.press('Create a report');
  await screen.fill({ File: 'node2/daemon.log', Filter: 'web' });
  await screen.sees(/start.* web/, screen.card('Contents'));
  await screen.check('report');
  const [download] = await Promise.all([screen.page.waitForEvent('download'), screen.press('Download the report')]);
  const archive = await download.path();
  assert.doesNotMatch(execFileSync('tar', ['-xzOf', archive], { encoding: 'latin1', maxBuffer: 1 << 28 }), /hunter/);
  const upload = screen.page.getByLabel('or open one');
  await upload.setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('not an archive') });
  await screen.sees('archive of crm_report', screen.find('alert'));
  await upload.setInputFiles(archive);
  await screen.fill({ File: 'node1/cib.xml' });
  await screen.runs('web', 'node2');
  assert.equal(await screen.find('alert').count(), 0);
});
