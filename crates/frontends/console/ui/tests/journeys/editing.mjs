// Forms for constraints, templates and alerts; refusals; concurrent edits; the change set as a simulation.

import assert from 'node:assert/strict';
import { dummy } from '../support/cluster.mjs';
import { journey, quickJourney } from '../support/journey.mjs';
import { accept, signedIn } from '../support/screen.mjs';

const DATABASE = ['primitive db ocf:pacemaker:Stateful', 'clone dbs db meta promotable=true'];

quickJourney('the console refuses what pcs refuses, and an open form overwrites no other edit', async () => {
  const { cluster, screen } = await signedIn([
    ...['web', 'ip', 'disk'].map((id) => dummy(id, 'op monitor interval=30s')),
    ...DATABASE,
    'group base ip disk',
    'tag front web',
    'location home front 50: node2',
    'order first Mandatory: base web',
  ]);
  const define = (tag, attributes, ...children) => ({ do: 'define', definition: { tag, attributes, children } });
  const rule = (text) => ({ do: 'write', text: `location timed web rule 5: ${text}` });
  const monitor = { name: 'monitor', values: [['interval', '30s'], ['role', 'Stopped']] };
  const cases = [
    ['resource op add web monitor interval=30s role=Stopped', { do: 'set-operations', resource: 'web', operations: [monitor], original: [] }, /interval/],
    ['stonith disable power', { do: 'disable', resource: 'power' }, /last fence device/],
    ['stonith level add 1 node1 web', { do: 'set-levels', node: 'node1', levels: [['web']] }, /not a fence device/],
    ['constraint order base then web', define('rsc_order', { first: 'base', then: 'web' }), /'first'/],
    ['constraint order disk then ip', define('rsc_order', { first: 'disk', then: 'ip' }), /group/],
    ['constraint colocation add web with db', { do: 'write', text: 'colocation near inf: web db' }, /'dbs'/],
    ['constraint location web prefers node1=much', define('rsc_location', { rsc: 'web', node: 'node1', score: 'much' }), /an integer/],
    ['constraint ticket add a/b web', define('rsc_ticket', { rsc: 'web', ticket: 'a/b' }), /letters/],
    ['constraint location web rule date-spec hours=noon', rule('date spec hours=noon'), /within 0-23/],
    ['alert create id=web path=/bin/true', define('alert', { id: 'web', path: '/bin/true' }), /'web'/],
    ['tag delete front', { do: 'remove', id: 'front' }, /used by home/],
  ];
  for (const [command, wish, reason] of cases) {
    assert.match((await screen.byHand('preview', [wish])).body.message ?? `accepted: ${command}`, reason);
    await assert.rejects(cluster.run(`pcs ${command}`), undefined, command);
  }
  assert.match((await screen.byHand('preview', [rule('date in start=2031-01-01 end=2030-01-01')])).body.message, /after the start/);

  await screen.go('constraints');
  await screen.press('Edit…', screen.card('Location'));
  await screen.fill({ Score: '70' });
  await screen.press('Edit as text…');
  await screen.find('textbox', 'Statements').waitFor();
  await cluster.configure('location home front 50: node3');
  await screen.press('Preview', screen.dialog);
  await screen.sees('home was changed after this form was opened');
  await screen.press('Cancel', screen.dialog);
  await screen.press('Cancel', screen.dialog);
  await screen.press('Preview', screen.dialog);
  await screen.sees('home was changed after this form was opened');
  for (const wish of [{ do: 'set-members', group: 'base', members: ['ip', 'web'], original: ['ip'] }, { do: 'set-levels', node: 'node1', levels: [], original: [['power']] }]) {
    assert.match((await screen.byHand('preview', [wish])).body.message, /was changed after/);
  }
});

quickJourney('pages and "what if" build on the change set, which survives a reload unless it has a secret', async () => {
  const setup = await signedIn([]);
  const { cluster, screen } = setup;
  async function collect(count) {
    await screen.press('Add to change set');
    await screen.sees(`after ${count} pending change`);
    await screen.go('resource/web');
  }
  await screen.go('add/resource');
  await screen.fill({ Agent: 'ocf:pacemaker:Dummy', Name: 'web' });
  await screen.press('Preview');
  await collect(1);
  await screen.form('Edit…', { 'timeout of stop': '41s' }, screen.card('Operations'));
  await collect(2);
  await screen.page.reload();
  await screen.form('Edit…', { 'timeout of start': '42s' }, screen.card('Operations'));
  await collect(3);
  await screen.check('change-set');
  await screen.press('node2 is lost');
  await screen.sees('moves from node2', screen.dialog);
  await screen.press('Close');
  await screen.form('Edit…', { passwd: 'hunter2' }, screen.card('Parameters'));
  await collect(4);
  await screen.sees('a reload discards it');
  assert.doesNotMatch(await screen.page.evaluate(() => JSON.stringify(sessionStorage)), /hunter2/);
  await screen.press('Show the live cluster');
  await screen.sees("There is no resource 'web'");
  assert.doesNotMatch(await cluster.configuration(), /web/);
  await screen.press('Change set 4');
  assert.match(await accept(setup), /(?=.*timeout=41s)(?=.*timeout=42s)/);
});

journey('forms for resource sets, roles, tickets and rules', async () => {
  const setup = await signedIn([...['ip', 'web', 'mail'].map((id) => dummy(id)), ...DATABASE]);
  const { screen } = setup;
  const fillIn = (name, values) => screen.fill(values, screen.find('group', name));
  await screen.go('constraints');
  await screen.press('Add…', screen.card('Order'));
  await screen.fill({ First: 'web', Then: 'mail', Symmetrical: 'false' });
  await screen.press('Use resource sets');
  await fillIn('Set 2', { 'Add to set 2': 'ip', Sequential: 'false', 'Require all': 'false' });
  await screen.press('Move set 2 up');
  await screen.check('resource-sets');
  await screen.press('Preview');
  await accept(setup);
  await screen.sees('(mail or ip), then web; the reverse order does not apply');

  await screen.form('Add…', { Resource: 'ip', 'With resource': 'dbs', 'With role': 'Promoted' }, screen.card('Colocation'));
  await accept(setup);
  await screen.form('Edit…', { Score: '60' }, screen.card('Colocation'));
  assert.match(await accept(setup), /60: ip dbs:Promoted/);
  await screen.form('Add…', { Resource: 'dbs', Role: 'Promoted', Ticket: 'site', 'Loss policy': 'demote' }, screen.card('Ticket'));
  assert.match(await accept(setup), /site: dbs:Promoted loss-policy=demote/);

  await screen.press('Add…', screen.card('Location'));
  await screen.press('Use resource sets');
  await screen.fill({ 'Add to set 1': ['web', 'mail'], 'Select nodes by a rule': true, 'Node attribute': 'disk', Value: 'ssd' });
  await screen.press('Add nested rule');
  await fillIn('Condition 2.1', { 'Node attribute': 'spare', Comparison: 'is defined' });
  await screen.press('Add recurring time', screen.find('group', 'Condition 2'));
  await screen.fill({ Hours: '9-25' });
  await screen.press('Preview');
  await screen.sees("'9-25' is not a valid hours value");
  await screen.press('Cancel', screen.dialog);
  await screen.fill({ Hours: '9-16' });
  await screen.check('rule');
  await screen.press('Preview');
  await accept(setup);
  await screen.press('Edit…', screen.card('Location'));
  await screen.press('Remove condition 1');
  await screen.find('button', 'Add date range').last().click();
  await screen.fill({ Until: '2040-12-27 06:00' });
  await screen.press('Preview');
  await accept(setup);
  await screen.sees('Each of web, mail prefers to run where (spare is defined or the time is in hours 9-16) and the time is before 2040-12-27 06:00');
  assert.equal(await setup.cluster.run('crm_verify --live-check'), '');
});

journey('forms for templates and alerts keep secrets and the settings that they do not show', async () => {
  const setup = await signedIn(['rsc_template base ocf:pacemaker:Dummy params passwd=hunter2 op monitor interval=30s OCF_CHECK_LEVEL=10', 'primitive web @base']);
  const { cluster, screen } = setup;
  await screen.go('resources');
  await screen.press('Edit…');
  await screen.fill({ 'timeout of monitor': '45s', priority: '3' });
  await screen.check('template');
  await screen.press('Preview');
  assert.match(await accept(setup), /rsc_template base(?=.*timeout=45s)(?=.*OCF_CHECK_LEVEL=10)(?=.*priority=3)/);
  await screen.go('settings/alerts');
  for (const button of ['Add…', 'Add a recipient', 'Add an option']) await screen.press(button);
  await screen.fill({ Name: 'mail', 'Path of the agent on every node': '/bin/true', 'Recipient 1': 'root', Fencing: true, 'New name': 'password', 'New value': 'hunter3' });
  await screen.check('alert');
  await screen.press('Preview');
  await accept(setup);
  await screen.form('Edit…', { 'Recipient 1': 'oncall', timeout: '5s' });
  assert.match(await accept(setup), /alert mail(?=.*select fencing)(?=.*timeout=5s)(?=.*oncall)/);
  assert.match(await cluster.run('cibadmin --query'), /hunter2[^]*hunter3/);
  await screen.press('Delete…');
  assert.doesNotMatch(await accept(setup), /alert/);
});
