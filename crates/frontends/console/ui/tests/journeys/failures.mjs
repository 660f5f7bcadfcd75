// Services, nodes, the network and the console itself fail.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dummy, end, until } from '../support/cluster.mjs';
import { journey, quickJourney } from '../support/journey.mjs';
import { Screen, signedIn } from '../support/screen.mjs';

const WEB = [dummy('web', 'op monitor interval=1s meta migration-threshold=3 failure-timeout=1h'), 'location home web 50: node2', 'location spare web 20: node3'];

journey('a service fails three times: budget, failover, forget failures', async () => {
  const { cluster, screen } = await signedIn(WEB);
  await screen.go('resource/web');
  for (const used of [1, 2, 3]) {
    await cluster.crash('web', 'node2');
    await screen.sees(`${used} of 3 allowed failures on node2, expires`);
    await cluster.settle();
  }
  await screen.check();
  await screen.go('');
  await screen.runs('web', 'node3');
  await screen.press('Mark as read');
  await screen.press('Clean up…');
  await screen.sees('moves from node3 to node2');
  await screen.confirm();
  await screen.runs('web', 'node2');
  assert.equal(await screen.find('alert').count(), 0);
});

quickJourney('the host checks name a node that lacks an agent', async () => {
  const { screen } = await signedIn([...WEB, 'primitive fence2 stonith:fence_absent meta target-role=Stopped']);
  await screen.go('nodes');
  await screen.sees(/web\s*untried[^]*active/, screen.card('Host checks'));
  await screen.sees('the agent stonith:fence_absent is not installed: install it', screen.card('Host checks'));
  await screen.check();
});

quickJourney('a node is killed: the incident has cause, fencing and down time, and its plan can be opened', async () => {
  const { cluster, screen } = await signedIn(WEB);
  await end(cluster.daemons.node2);
  await screen.sees(/node2 is (lost|offline)/, screen.find('status'));
  await screen.find('link', 'node2 was lost').click();
  const incident = screen.find('article', 'node2 was lost');
  await screen.sees(/node2 fenced by power in/, incident);
  await screen.sees('web started on node3', incident);
  await screen.sees(/web\s+down for/, incident);
  await screen.check();
  await screen.find('link', /^Transition and scores/, incident).click();
  await screen.sees("The current configuration leads to the same steps");
  await screen.sees('fence node2', screen.card('Steps'));
});

journey('the console and then the daemon restart: no text is lost, nor the history', async () => {
  const { cluster, url, child, screen } = await signedIn([...WEB, 'property stonith-enabled=false'], 'node3');
  await cluster.crash('web', 'node2');
  await screen.sees('web failed on node2');
  await screen.go('resource/web');
  await screen.press('Edit…', screen.card('Parameters'));
  await screen.fill({ fake: 'typed before' });
  await end(child);
  await screen.sees(/The console is not responding.*Shown as of/s);
  await cluster.console('node3', new URL(url).port);
  await screen.signIn('alice');
  await screen.sees('All services are running');
  await until('the failure is stored', async () => (await cluster.get('events/stored', 'node3')).some((it) => it.fields?.failed === 'true'));
  await end(cluster.daemons.node3);
  await screen.sees('The daemon on node3 is not responding');
  cluster.startNode('node3');
  await screen.signIn('alice');
  await screen.sees('All services are running');
  await cluster.settle();
  await screen.press('Preview');
  await screen.confirm();
  assert.match(await cluster.configuration(), /fake="typed before"/);
  await screen.go('history');
  await screen.find('article', /^web failed on node2/).waitFor();
  await screen.go('resource/web');
  await screen.sees(/down for .*: web failed on node2/, screen.card('Outages'));
  await screen.sees('start web on node', screen.card('Log'));
  await screen.check('outages');
  await end(cluster.daemons.node3);
  await screen.sees('This page on');
  await screen.check('manager-down');
});

journey('a node that is cut off says that it has no quorum, and refuses changes', async () => {
  const { cluster, screen } = await signedIn([...WEB, 'property stonith-enabled=false'], 'node3');
  await cluster.run(`demo cut node3 --dir ${cluster.folder}`);
  await screen.sees(/No quorum.*no-quorum-policy is stop/, screen.find('status'));
  await screen.check();
  await screen.go('resource/web');
  assert.ok(await screen.find('button', 'Stop…').isDisabled());
  assert.match((await screen.applyByHand({ do: 'disable', resource: 'web' })).body.message, /no quorum/);
});

journey('a fence test takes the typed name, and ends without the browser', async () => {
  const { cluster, url, screen } = await signedIn(WEB);
  await cluster.run('crm_resource -r power -p pcmk_delay_base -v 2');
  await cluster.settle();
  await screen.go('node/node2');
  await screen.sees('never tested');
  await screen.press('Test…');
  await screen.fill({ "Type the node's name": 'node' });
  await screen.check();
  assert.ok(await screen.find('button', 'Reset node2 as a test').isDisabled());
  await screen.fill({ "Type the node's name": 'node2' });
  await screen.press('Reset node2 as a test');
  await until('fencing begins', async () => (await cluster.get('status')).fencing.length);
  await screen.page.close();
  await until('the proof is recorded', async () => (await cluster.configuration()).includes('fence-proven'));
  const later = await Screen.open(`${url}#/nodes`, 'bob');
  await later.sees(/tested .*reboot by power on node\d, [\d.]+ s/s, later.find('row', /^node2/));
});

journey('a second copy is red, and leads the list', async () => {
  const { cluster, screen } = await signedIn([dummy('web', 'meta multiple-active=block'), 'location home web 50: node2']);
  writeFileSync(join(cluster.folder, 'node3/scratch/Dummy-web.state'), '');
  await cluster.run('pcs resource refresh web');
  await screen.sees('web has 2 copies', screen.find('status'));
  await screen.find('button', 'Attention 1').waitFor();
  await screen.sees('web is active on', screen.card('Needs attention').getByRole('listitem').first());
});
