// Forms, wizards, change sets and undo.

import assert from 'node:assert/strict';
import { dummy } from '../support/cluster.mjs';
import { journey } from '../support/journey.mjs';
import { accept, signedIn } from '../support/screen.mjs';

journey('from an empty cluster to a running address', async () => {
  const { cluster, screen } = await signedIn();
  cluster.installAgent('heartbeat', 'IPaddr2', (text) => text.replace('name="fake"', 'name="ip"'));
  await screen.check('empty');
  await screen.find('link', /^1\. Fencing/).click();
  await screen.fill({ Agent: 'stonith:fence_systole_demo', Name: 'power' });
  await screen.card('Parameters').getByText(/more settings/).click();
  await screen.fill({ directory: cluster.folder, node1: 'node1', node2: 'node2', node3: 'node3' });
  await screen.check();
  await screen.press('Preview');
  await screen.confirm();
  await screen.runs('power', 'node.');
  await screen.find('link', /^2\. A virtual IP/).click();
  await screen.fill({ id: 'vip', ip: '192.0.2.10' });
  await screen.press('Preview');
  await screen.confirm();
  await screen.runs('vip', 'node2');
  assert.match(await cluster.run('pcs status'), /vip.*IPaddr2.*Started node2/);
});

journey('each wizard with its example passes crm_verify', async () => {
  // no real agent is to run
  const { cluster, screen } = await signedIn(['property stop-all-resources=true enable-startup-probes=false']);
  for (const { name, example } of (await screen.byHand('wizards')).body) {
    await screen.go(`wizard/${name}`);
    await screen.fill({ ...Object.fromEntries(example), id: name });
    await screen.press('Preview');
    await screen.confirm();
    assert.equal(await cluster.run('crm_verify --live-check'), '');
    assert.match(await cluster.configuration(), new RegExp(`^primitive ${name}`, 'm'));
  }
});

journey('the command in a preview makes the change that the preview shows', async () => {
  const { cluster, screen } = await signedIn([dummy('web'), dummy('db'), dummy('ip')]);
  const set = (of, id, name) => ({ do: 'set', of, id, values: [[name, '30']] });
  const wishes = [
    { do: 'add', id: 'mail', agent: 'ocf:pacemaker:Dummy', parameters: [['fake', "it's $HOME"]], group: 'post' },
    { do: 'set-members', group: 'post', members: ['ip', 'mail'] },
    { do: 'chain', together: true, stages: [['db'], ['web', 'post']], strength: '10' },
    { do: 'remove', id: 'colocation-db-web' },
    { do: 'set-operations', resource: 'web', operations: [{ name: 'monitor', values: [['interval', '9s']] }] },
    { do: 'set-levels', node: 'node2', levels: [['power']] },
    { do: 'give-role', name: 'bob', group: false, role: 'operate' },
    { do: 'move', resource: 'web', node: 'node1', stay: true },
    { do: 'keep-off', resource: 'db', node: 'node1', minutes: 5 },
    { do: 'standby', node: 'node3', on: true },
    ...[['parameters', 'web', 'fake'], ['meta', 'web', 'priority'], ['utilization', 'web', 'cpu'], ['node-attributes', 'node1', 'rack']].map((it) => set(...it)),
    ...[['node-utilization', 'node1', 'cpu'], ['options', '', 'batch-limit'], ['resource-defaults', '', 'priority'], ['operation-defaults', '', 'timeout']].map((it) => set(...it)),
  ];
  for (const wish of wishes) {
    const { commands, differences } = (await screen.byHand('preview', [wish])).body;
    await cluster.shell(commands.join('\n'));
    await cluster.settle();
    const made = (await cluster.get('changes')).at(-1).differences.map((it) => it.text);
    // the language has no ids for fencing levels
    const plain = (all) => all.map((text) => text.replace(/fencing-level \S+/, 'level')).sort();
    assert.deepEqual(plain(made), plain(differences), String(commands));
  }
});

journey('undo takes one change back, and a later one stays', async () => {
  const { cluster, screen } = await signedIn([dummy('web')]);
  await cluster.run('pcs resource meta web priority=7');
  await cluster.run('pcs resource meta web failure-timeout=60');
  await screen.go('history/configuration');
  await screen.item('failure-timeout=60').getByRole('link').click();
  await screen.sees('Nothing has changed since');
  await screen.find('link', '‹ Older').waitFor();
  await screen.page.keyboard.type('<');
  await screen.sees('failure-timeout=60', screen.card('Later changes'));
  await screen.check();
  await screen.press('Undo…');
  await screen.confirm();
  assert.match(await cluster.configuration(), /Dummy meta failure-timeout=60$/m);
});

journey('a change set with an invalid change applies nothing, and names it', async () => {
  const { cluster, screen } = await signedIn([dummy('web')]);
  const before = await cluster.configuration();
  await screen.go('resource/web');
  await screen.press('Stop…');
  await screen.press('Add to change set');
  await screen.form('Edit…', { 'New name': 'memory', 'New value': 'plenty' }, screen.card('Utilization'));
  await screen.press('Add to change set');
  await screen.go('node/node3');
  await screen.press('Standby…');
  await screen.press('Add to change set');
  await screen.press('Change set 3');
  await screen.sees(/Change 2 of 3 is refused.*plenty/);
  await screen.check();
  assert.ok(await screen.find('button', 'Apply the change set').isDisabled());
  assert.equal(await cluster.configuration(), before);
  await screen.press('Remove change 2');
  await screen.confirm();
  assert.equal((await cluster.get('changes')).at(-1).differences.length, 2, 'both in one change');
});

journey('forms for resources: template, copy, parameters, operations, group, clone, tag', async () => {
  const setup = await signedIn([dummy('web', 'params passwd=hunter2 op monitor interval=30s')]);
  const { screen } = setup;
  async function add(place, values) {
    await screen.go(`add/${place}`);
    await screen.fill(values);
    await screen.press('Preview');
    return accept(setup);
  }
  async function edit(place, button, values, card) {
    await screen.go(place);
    await screen.form(button, values, card && screen.card(card));
    return accept(setup);
  }
  assert.match(await add('template', { Agent: 'ocf:pacemaker:Dummy', Name: 'base' }), /rsc_template base .*op monitor/);
  assert.match(await add('resource', { Agent: '@base', Name: 'cache', 'Colocate with and start after': 'web' }), /primitive cache @base[^]*inf: cache web[^]*Mandatory: web cache/);
  assert.match(await add('resource/web', { 'Group member': true, 'Group, existing or new': 'site' }), /group site web-copy/);
  assert.match(await add('resource', { Agent: 'ocf:pacemaker:Stateful', Name: 'db', 'Promotable clone': true, 'clone-max': '3' }), /clone db-clone db meta(?=.*promotable=true)(?=.*clone-max=3)/);
  await edit('resource/db-clone', 'Move promoted role…', { 'To node': 'node2', 'Keep it there with a constraint': true });
  await screen.runs('db-clone', 'node2', 'promoted');

  await screen.go('resource/web');
  await screen.press('Edit…', screen.card('Parameters'));
  await screen.fill({ fake: 'x', state: '/nowhere' });
  await screen.sees('This restarts the resource.');
  await screen.sees('reloaded without a restart');
  await screen.check('parameters');
  const password = screen.page.getByLabel('passwd');
  await password.press('End');
  await password.pressSequentially('new');
  assert.equal(await password.inputValue(), 'new', 'typing replaces the mask');
  await screen.fill({ state: '', passwd: '******' });
  await screen.press('Preview');
  assert.match(await accept(setup), /fake=x/);
  assert.match(await edit('resource/web', 'Edit…', { 'timeout of monitor': '45s' }, 'Operations'), /interval=30s timeout=45s/);
  assert.match(await edit('resource/web', 'Edit…', { 'migration-threshold': '2' }, 'Meta attributes'), /migration-threshold=2/);
  await edit('resource/web', 'Edit as text…', {});
  assert.match(await setup.cluster.run('crm_resource -r web -g passwd'), /hunter2/);
  assert.match(await edit('resource/site', 'Edit…', { 'Add a member': 'cache' }, 'Members'), /group site web-copy cache/);
  assert.match(await edit('resource/web', 'Clone…', {}), /clone web-clone web/);
  assert.match(await edit('resources', 'New tag…', { Name: 'front', 'Add a member': ['site', 'db-clone'] }), /tag front site db-clone/);
  await screen.press('Stop…', screen.card('Templates and tags'));
  assert.match(await accept(setup), /group site .*target-role=Stopped/);
  await screen.go('resource/web-clone');
  await screen.press('Unclone…');
  assert.doesNotMatch(await accept(setup), /clone web-clone/);
  await screen.go('resource/web');
  await screen.press('Delete…', screen.card('Definition'));
  await screen.sees(/order-web-cache removed/);
  assert.doesNotMatch(await accept(setup), /primitive web /);
});

journey('forms for locations, groups, fencing levels, nodes and options', async () => {
  const setup = await signedIn(['ip', 'web', 'mail', 'backup'].map((id) => dummy(id)));
  const { screen } = setup;
  await screen.go('constraints');
  await screen.form('Add…', { Resource: 'ip', Node: 'node2' }, screen.card('Location'));
  await accept(setup);
  await screen.form('Edit…', { Score: '60' }, screen.card('Location'));
  assert.match(await accept(setup), /ip 60: node2/);
  await screen.go('resources');
  await screen.press('New group…');
  await screen.fill({ Name: 'site', 'Add a member': ['web', 'backup', 'ip'] });
  await screen.press('Move ip up');
  await screen.dialog.getByText('2.').dragTo(screen.dialog.getByText('1.'));
  await screen.check();
  await screen.press('Preview');
  assert.match(await accept(setup), /group site ip web backup/);
  await screen.go('nodes');
  await screen.press('Cluster maintenance…');
  assert.match(await accept(setup), /maintenance-mode=true/);
  await screen.go('node/node2');
  await screen.form('Levels…', { 'Add a level': 'power' });
  assert.match(await accept(setup), /fencing_topology node2: power/);
  for (const card of ['Attributes', 'Utilization']) {
    await screen.form('Edit…', { 'New name': 'cores', 'New value': '8' }, screen.card(card));
    await accept(setup);
  }
  await screen.sees('cores: 0 of 8');
  for (const [tab, name, value] of [['options', 'placement-strategy', 'balanced'], ['resource-defaults', 'resource-stickiness', '5'], ['operation-defaults', 'timeout', '90s']]) {
    await screen.go(`settings/${tab}?filter=${name}`);
    await screen.fill({ [name]: value });
    await screen.press('Preview');
    assert.match(await accept(setup), new RegExp(`${name}=${value}`));
  }
});
