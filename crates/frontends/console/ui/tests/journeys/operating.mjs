// Everyday work on a healthy cluster.

import assert from 'node:assert/strict';
import { dummy, until } from '../support/cluster.mjs';
import { journey, quickJourney } from '../support/journey.mjs';
import { DESKTOP, PHONE, Screen, signedIn } from '../support/screen.mjs';

const WEB = [dummy('web'), 'location home web 50: node2', 'location spare web 20: node3'];

quickJourney('standby: the preview says what moves and what comes back, and the matrix follows', async () => {
  const { screen } = await signedIn(WEB);
  await screen.go('node/node2');
  await screen.press('Standby…');
  await screen.sees('moves from node2 to node3', screen.dialog);
  await screen.sees(/When this ends:.*web moves from node3 to node2/);
  await screen.check();
  await screen.confirm();
  await screen.go('');
  await screen.runs('web', 'node3');
  await screen.sees('by alice', screen.card('Manual overrides'));
  await screen.check();
  await screen.press('End standby…');
  await screen.confirm();
  await screen.runs('web', 'node2');
});

journey('a resource that runs nowhere: why names the constraint, and removing it there starts it', async () => {
  const { screen } = await signedIn([dummy('web'), 'location only-node9 web rule -inf: #uname ne node9']);
  await screen.find('link', 'web', screen.card('Needs attention')).first().click();
  await screen.sees('only-node9', screen.card('Why it is not running'));
  await screen.check();
  await screen.press('Delete constraint…');
  await screen.sees('1 service starts');
  await screen.confirm();
  await screen.card('Placement').waitFor();
});

journey('a move is finished although the user signs out and closes the browser', async () => {
  const { cluster, screen } = await signedIn([dummy('web', 'params op_sleep=2 meta resource-stickiness=100'), WEB[1]]);
  await screen.go('resource/web');
  await screen.form('Move…', { 'To node': 'node3' });
  await screen.confirm();
  await screen.press('Sign out alice');
  await screen.page.close();
  await until('no constraint is left', async () => !(await cluster.configuration()).includes('cli-'));
  await cluster.settle();
  assert.match(await cluster.run('crm_resource --locate -r web'), /node3/);
});

journey('a node that is not the DC says what the cluster waits for', async () => {
  const { cluster, screen } = await signedIn([], 'node3');
  cluster.installAgent('test', 'Slow', (text) => text.replace('\n', '\n[ "$1" != stop ] || sleep 600\n'));
  await cluster.configure('primitive web ocf:test:Slow op stop interval=0 timeout=10min', WEB[1]);
  await cluster.run('pcs resource disable web');
  await screen.sees(/Transition \d+: 0 of 1 done, waiting for stop of web on node2 \(.* of 10 min\)/);
  await screen.check();
});

journey("two administrators: the second preview notices the first one's change", async () => {
  const { cluster, url, screen: alice } = await signedIn(WEB);
  const bob = await Screen.open(url, 'bob');
  for (const [screen, node] of [[bob, 'node2'], [alice, 'node3']]) {
    await screen.go(`node/${node}`);
    await screen.press('Standby…');
    await screen.loaded();
  }
  await alice.confirm();
  await cluster.settle();
  await bob.press('Put node2 in standby');
  await bob.sees(/alice: .*node3.*standby/);
  await bob.sees('Now: web moves from node2 to node1');
  await bob.check();
  assert.doesNotMatch(await cluster.configuration(), /node2.*standby/);
  await bob.confirm();
  assert.match(await cluster.run('history'), /bob on node1: pcs node standby node2 # console at 127.0.0.1, preview accepted/);
});

journey('sign in, find, stop and start by keyboard alone, also at the width of a phone', async () => {
  const { cluster, url } = await signedIn(WEB);
  for (const viewport of [DESKTOP, PHONE]) {
    const screen = await Screen.open(url);
    const { keyboard } = screen.page;
    const hasFocus = (name) => screen.find('button', name).first().evaluate((it) => it === document.activeElement);
    async function tabTo(name) {
      await until(`the focus is on ${name}`, async () => (await hasFocus(name)) || keyboard.press('Tab'));
      await keyboard.press('Enter');
    }
    await screen.page.setViewportSize(viewport);
    await screen.dialog.waitFor();
    await keyboard.type('alice');
    await keyboard.press('Tab');
    await keyboard.type('correct horse\n');
    await screen.find('status').waitFor();
    await keyboard.type('/we');
    await screen.check();
    await keyboard.press('Enter');
    for (const [verb, opposite, card] of [['Stop', 'Start', 'Why it is not running'], ['Start', 'Stop', 'Placement']]) {
      await tabTo(`${verb}…`);
      await tabTo(`${verb} web`);
      await screen.card(card).waitFor();
      await until('the focus returns', () => hasFocus(`${opposite}…`));
      await cluster.settle();
    }
    await keyboard.type('gn');
    await screen.find('rowheader', 'node2').waitFor();
    await keyboard.type('jjjk\n');
    await screen.find('heading', 'node2').waitFor();
    await keyboard.type('?');
    await screen.sees('Find anything by name');
  }
});

journey('a drain is refused if a service would stay down; otherwise it empties the node until the undrain', async () => {
  const { cluster, screen } = await signedIn([...WEB, 'location cli-ban-web web rule -inf: #uname ne node2']);
  await screen.go('node/node2');
  await screen.press('Drain…');
  await screen.sees(/cannot be drained safely.*web would be down/s, screen.dialog);
  await screen.press('Cancel');
  await cluster.run('pcs constraint delete cli-ban-web');
  await cluster.settle();
  await screen.press('Drain…');
  await screen.sees('moves from node2 to node3', screen.dialog);
  await screen.check('drain');
  await screen.confirm();
  await screen.go('');
  await screen.runs('web', 'node3');
  assert.match(await cluster.configuration(), /systole-drained/);
  await screen.press('Undrain…');
  await screen.confirm();
  await screen.runs('web', 'node2');
  await until('the undrain has ended', async () => !(await cluster.configuration()).includes('systole-drained'));
});
