// Saved CIBs.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dummy, newFolder, systole } from '../support/cluster.mjs';
import { journey, quickJourney } from '../support/journey.mjs';
import { consoleOf, many, savedCib } from '../support/saved.mjs';
import { Screen } from '../support/screen.mjs';

quickJourney("a stranger's CIB opens read-only with why and what if; markup in it stays text", async () => {
  const MARKUP = '<img src=x onerror=alert(1)>';
  const statements = [dummy('web', 'description=MARKUP params fake=MARKUP passwd=hunter2 op monitor interval=10s'), 'location home web 50: node2', 'node 2: node2 attributes rack=MARKUP'];
  const file = await savedCib(3, statements, ['--op-inject', 'web_monitor_10000@node2=1']);
  const text = readFileSync(file, 'utf8').replace(/ exit-reason="[^"]*"/g, '').replaceAll('rc-code="1"', '$& exit-reason="MARKUP hunter2"');
  writeFileSync(file, text.replace(/MARKUP|node2(?=")/g, MARKUP.replace('<', '&lt;')));
  const screen = await Screen.open(await consoleOf(file));
  for (const place of ['', 'resources', 'nodes', `node/${encodeURIComponent(MARKUP)}`, 'constraints/web', 'settings/text', 'resource/web']) {
    await screen.go(place);
    await screen.loaded();
    assert.ok((await screen.find('main').innerText()).includes(MARKUP), place);
    assert.equal(await screen.page.locator('img[src=x]').count(), 0);
    assert.doesNotMatch(await screen.page.content(), /hunter2/);
    assert.equal(await screen.find('button', /…$/).count(), 0);
  }
  await screen.sees('home', screen.card('Placement'));
  await screen.sees(`${MARKUP} ******`, screen.card('Failures'));
  await screen.check();
  await screen.press(`${MARKUP} is lost`);
  await screen.sees(`moves from ${MARKUP} to`, screen.dialog);
  assert.match((await screen.applyByHand({ do: 'disable', resource: 'web' })).body.message, /saved configuration/);
});

journey('32 nodes and 500 resources: filter, open, back', async () => {
  const screen = await Screen.open(await consoleOf(await savedCib(32, many(500), ['--node-fail', 'node12'])));
  await screen.press(/^All \d+/);
  assert.equal(await screen.find('rowheader').count(), 476, 'a group has one row');
  await screen.fill({ Filter: 'service-41' });
  await screen.check('large');
  await screen.find('link', 'service-417', screen.card('Services by node')).click();
  await screen.sees('27 more nodes');
  await screen.page.goBack();
  await screen.runs('service-417', 'node\\d+');
  assert.equal(await screen.find('rowheader').count(), 12, 'the filter is part of the address');
});

const reference = (name) => new URL(`../../../../../dev/test-data/reference/${name}.xml`, import.meta.url).pathname;

quickJourney('a service has one row, a database shows its copies, and wizards name the better commands', async () => {
  const screen = await Screen.open(await consoleOf(reference('database-pair-port-blocked')));
  const services = screen.card('Services by node');
  await screen.sees('not streaming', screen.card('Data'));
  assert.equal(await screen.find('link', 'postgresql-address', services).count(), 0);
  await screen.check('database');
  await screen.press('1 part of postgresql');
  await screen.find('link', 'postgresql-address', services).click();
  await screen.sees('writes wait', screen.card('Data'));
  for (const [place, command] of [['wizard/postgresql-paf', 'database add'], ['wizard/mailto', 'notify add'], ['settings/alerts', 'notify add']]) {
    await screen.go(place);
    await screen.sees(`systole ${command}`);
    await screen.check(place.replace('/', '-'));
  }
});

journey('a disk shows its copies, and a progress that changes without an event', async () => {
  const screen = await Screen.open(await consoleOf(reference('drbd-link-cut')));
  await screen.sees('not verified', screen.card('Data'));
  await screen.press('4 parts of nfs');
  await screen.runs('nfs-files', 'node1');

  // only hosts with DRBD report this; src/actions/tests.rs checks the server's side
  let progress = 42;
  await screen.page.route('**/data/overview', async (route) => {
    const overview = await (await route.fetch()).json();
    const copies = [
      { node: 'node1', tone: 'good', text: 'primary', progress: null },
      { node: 'node2', tone: 'notable', text: `resynchronising, ${progress} %`, progress },
    ];
    const file_systems = [{ directory: '/srv/nfs', used_percent: 93, text: '93 % of 20.0 GiB used', is_nearly_full: true }];
    const stores = [{ ...overview.stores[0], summary: ['bad', 'one copy only'], copies, file_systems }];
    await route.fulfill({ json: { ...overview, node: 'node1', stores } });
  });
  await screen.page.reload();
  await screen.sees('resynchronising, 42 %');
  progress = 43;
  await screen.sees('resynchronising, 43 %');
  await screen.check('disk');
  await screen.go('resource/nfs-group');
  await screen.sees('nearly full', screen.card('Data'));
  await screen.check('disk-resource');
  await screen.page.unrouteAll({ behavior: 'ignoreErrors' });
});

journey('bundles, remote nodes and guests are shown', async () => {
  const statements = [
    'primitive far ocf:pacemaker:remote',
    dummy('vm', 'meta remote-node=guest'),
    dummy('web'),
    'location there web inf: far',
    dummy('inner'),
    'bundle front podman image=web replicas=2 network ip-range-start=192.0.2.10 primitive inner',
  ];
  const screen = await Screen.open(await consoleOf(await savedCib(3, statements, [])));
  const pages = [['', '2 of 2 started'], ['nodes', 'guest'], ['node/far', 'moves from far'], ['node/guest', 'vm'], ['resource/front', 'inner'], ['resource/inner', 'front-0']];
  for (const [number, [place, word]] of pages.entries()) {
    await screen.go(place);
    await screen.loaded();
    await screen.check(`remote-${number}`);
    await screen.sees(word);
  }
});

journey('the overview says of each service whether it could fail over; a bundle shows where it is promoted', async () => {
  const statements = [
    dummy('web'),
    dummy('tape'),
    'location at-drive tape rule -inf: #uname ne node3',
    'primitive db ocf:pacemaker:Stateful',
    'bundle dbs podman image=db replicas=3 promoted-max=1 network control-port=3123 meta container-attribute-target=host primitive db',
  ];
  const file = await savedCib(3, statements);
  await systole(['pcs', '-f', file, 'node', 'attribute', 'node2', 'master-db=10']);
  await systole(['crm_simulate', '-Q', '-x', file, '-S', '-O', file]);
  const screen = await Screen.open(await consoleOf(file));
  await screen.sees('unknown', screen.find('row', /^web/));
  assert.doesNotMatch(await screen.find('row', /^tape/).innerText(), /blocked|unknown|ready/, 'it is bound to its host on purpose');
  await screen.runs('dbs', 'node2', 'promoted');
  await screen.sees('3 of 3 started, 1 promoted');
  const { steps } = (await screen.byHand('preview', [{ do: 'restart', resource: 'dbs' }])).body.effects;
  assert.match(steps.join(), /demote db.*stop dbs-podman-0.*start dbs-podman-0.*promote db/);
  await screen.go('resources');
  await screen.sees('node2 (promoted)', screen.find('row', /^dbs/));
});

quickJourney('a folder of scheduler inputs has a history, and a CIB without a status claims nothing', async () => {
  const file = await savedCib(3, [dummy('web', 'op monitor interval=10s'), 'location home web 50: node2'], ['--node-fail', 'node2']);
  const text = readFileSync(file, 'utf8');
  const folder = newFolder();
  writeFileSync(join(folder, 'pe-warn-0.xml'), text);
  const screen = await Screen.open(await consoleOf(folder));
  await screen.sees('report, read-only');
  await screen.go('history');
  const incident = screen.find('article', 'node2 was lost');
  await screen.sees(/move web from node2 to node\d \(node2 is lost\)/, incident);
  await screen.sees('still down', incident);
  await screen.check('report-history');
  await screen.find('link', /^Transition and scores/, incident).click();
  await screen.sees('fence node2');

  writeFileSync(file, text.replace(/<status>.*<\/status>/s, '<status/>'));
  const bare = await Screen.open(await consoleOf(file));
  await bare.sees('what runs where is unknown');
  assert.doesNotMatch(await bare.find('main').innerText(), /lost|online/);
});
