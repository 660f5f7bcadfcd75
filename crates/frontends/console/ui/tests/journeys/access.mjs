// Who gets in, and what they may do.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'playwright-core';
import { Cluster, dummy, newFolder, PASSWORD, serve, until } from '../support/cluster.mjs';
import { journey, quickJourney } from '../support/journey.mjs';
import { Screen, signedIn } from '../support/screen.mjs';

journey('signing in: refusals tell only what is safe', async () => {
  const screen = await Screen.open((await (await Cluster.start()).console()).url);
  const refusal = async (user, password) => `${await screen.signIn(user, password)} ${await screen.find('alert').textContent()}`;
  assert.match(await refusal('carol'), /^401 .*haclient/);
  for (const [user, password] of [['alice', 'wrong'], ['carol', 'wrong'], ['unknown', 'wrong'], ['root', PASSWORD]]) {
    assert.equal(await refusal(user, password), '401 wrong user name or password');
  }
  await screen.check('sign-in');
  await until('a pause is imposed', async () => /^429 .*try again in \d+ s/.test(await refusal('alice', 'wrong')));
  assert.doesNotMatch(await screen.page.content(), /shop|node1/);
  await until('the pause ends', async () => (await screen.signIn('alice')) === 200);
  await screen.press('Sign out alice');
  await screen.sees('For members of the group haclient');
  assert.doesNotMatch(await screen.page.content(), /shop|node1/);
});

quickJourney("the demo's link opens once; half a session, a foreign origin and GET on a change are refused", async () => {
  const { url } = await serve(['demo', '--dir', `${newFolder()}/demo`]);
  const screen = await Screen.open(url);
  await screen.runs('Website', 'node.');
  const key = { 'x-systole-key': await screen.page.evaluate(() => localStorage.getItem('systole-key')) };
  const cookie = (await screen.page.context().cookies()).map((it) => `${it.name}=${it.value}`).join('; ');
  const status = async (path, headers, more) => (await fetch(new URL(path, url), { headers, ...more })).status;
  const senders = [{ cookie, ...key }, { cookie }, key, { cookie, ...key, origin: 'http://elsewhere.example' }];
  assert.deepEqual(await Promise.all(senders.map((headers) => status('/data/overview', headers))), [200, 401, 401, 403]);
  assert.equal(await status('/data/apply', senders[0]), 405);
  assert.equal(await status('/session', { 'content-type': 'application/json' }, { method: 'POST', body: JSON.stringify({ key: url.split('=')[1] }) }), 401);
  assert.equal((await screen.byHand('apply', { wishes: [{ do: 'disable', resource: 'Website' }], promise: '' })).status, 412, 'no change without its preview');
});

quickJourney('a user who may only look has no buttons, and the daemon refuses each verb', async () => {
  const { cluster, url, screen: alice } = await signedIn([dummy('web'), 'location home web 50: node2']);
  const giveBob = async (role) => assert.equal((await alice.applyByHand({ do: 'give-role', name: 'bob', group: false, role })).status, 200);
  await alice.applyByHand({ do: 'give-role', name: 'alice', group: false, role: 'change' });
  await giveBob('look');
  await cluster.configure('property enable-acl=true');
  const bob = await Screen.open(url, 'bob');
  for (const place of ['', 'node/node2', 'constraints', 'resource/web']) {
    await bob.go(place);
    await bob.loaded();
    assert.equal(await bob.find('button', /…$/).count(), 0, place);
  }
  await bob.press('node2 is lost');
  await bob.sees('1 service is interrupted');

  const before = await cluster.configuration();
  const operating = ['disable', 'hands-off', 'keep-off', 'move', 'standby', 'maintenance', 'forget-failures', 'look-again'];
  const wish = (verb) => ({ do: verb, resource: 'web', node: 'node3', id: 'home', on: true, stay: true, ticket: 'site', granted: true, text: 'tag all web' });
  for (const verb of [...operating, 'fence', 'test-fencing', 'confirm-fenced', 'ticket', 'delete', 'remove', 'write']) {
    assert.equal((await bob.applyByHand(wish(verb))).status, 403, verb);
  }
  const session = { 'x-session': JSON.parse((await cluster.send('sessions', { user: 'bob', password: PASSWORD })).text).key };
  for (const operation of ['cleanup', 'refresh', 'fail', 'standby', 'maintenance', 'shutdown', 'fence', 'confirm_fenced', 'forget_fencing', 'ticket', 'remove_node']) {
    assert.equal((await cluster.send('operations', { ...wish(), operation, action: 'off' }, session)).status, 403, operation);
  }
  assert.equal(await cluster.configuration(), before);

  await giveBob('operate');
  for (const verb of operating.filter((verb) => verb !== 'move')) {
    await cluster.settle();
    assert.equal((await bob.applyByHand(wish(verb))).status, 200, verb);
  }
  assert.equal((await bob.applyByHand(wish('write'))).status, 403);
});

journey('what access control hides, and secrets, reach no page', async () => {
  const { cluster, url, screen: alice } = await signedIn([dummy('web')]);
  cluster.installAgent('test', 'Safe', (text) => text.replace('name="fake"', 'name="pin" private="1"'));
  await cluster.configure('primitive vault ocf:test:Safe params pin=hunter1 passwd=hunter2');
  await cluster.run('crm_resource -r vault -p pin -v hunter3');
  await cluster.run('crm_resource -r vault -p pin -v hunter4');
  await alice.go('settings/access');
  await alice.form('Assign a role…', { Name: 'alice', Role: 'change' });
  await alice.confirm();
  await alice.press('Enable…');
  await alice.confirm();
  await alice.check();
  await cluster.configure('role some read xpath:/cib deny xpath://acls deny xpath:"//*[@id=\'vault\']"', 'acl_target bob some');
  const plan = await until('a plan is saved', async () => {
    const { file } = (await alice.byHand('plans')).body[0];
    return (await alice.byHand(`cib?plan=${file}`)).status === 200 && file;
  });
  const version = (await alice.byHand('versions')).body.findLast((it) => /vault/.test(it.differences)).number;
  const routes = ['overview', 'nodes', 'text', 'xml', 'cib', 'events', 'incidents', 'versions', `version?id=${version}`, 'plans', `cib?plan=${plan}`, `replay?plan=${plan}`];
  const bob = await Screen.open(url, 'bob');
  await bob.sees('may be incomplete');
  for (const route of [...routes, 'resource?id=vault']) assert.match(JSON.stringify(await alice.byHand(route)), /^{"status":200(?!.*hunter)/, route);
  for (const route of routes) assert.doesNotMatch(JSON.stringify(await bob.byHand(route)), /vault/, route);
});

quickJourney('metrics need a password, and have all that the dashboard and the alert rules ask for', async () => {
  const cluster = await Cluster.start([dummy('web')]);
  const client = await request.newContext({ baseURL: (await cluster.console()).url, ignoreHTTPSErrors: true });
  assert.equal((await client.get('/metrics')).status(), 401);
  const metrics = await (await client.get('/metrics', { headers: { authorization: `Basic ${btoa(`bob:${PASSWORD}`)}` } })).text();
  await client.dispose();
  assert.match(metrics, /^systole_plans_total [1-9]/m);
  for (const file of ['grafana-dashboard.json', 'prometheus-alerts.yml']) {
    const names = readFileSync(new URL(`../../../../../../packaging/monitoring/${file}`, import.meta.url), 'utf8').match(/systole_\w+/g);
    // the embedded bus has no votes
    assert.deepEqual(names.filter((name) => !metrics.includes(`# TYPE ${name} `) && name !== 'systole_votes'), []);
  }
});
