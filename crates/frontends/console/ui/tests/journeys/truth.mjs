// Preview against truth: for random changes, the steps in the dialog are the operations that the events then report.
// SEED and CHANGES choose other runs.

import assert from 'node:assert/strict';
import { dummy, until } from '../support/cluster.mjs';
import { journey } from '../support/journey.mjs';
import { signedIn } from '../support/screen.mjs';

const { SEED = 1, CHANGES = 40 } = process.env;
const NODES = ['node1', 'node2', 'node3'];
const PRIMITIVES = ['disk', 'ip', 'web', 'mail', 'batch'];
const CONFIGURATION = [
  ...[...PRIMITIVES, 'ping'].map((id) => dummy(id, 'op monitor interval=60s')),
  'primitive db ocf:pacemaker:Stateful',
  'clone dbs db meta promotable=true',
  'group site ip web',
  'clone pings ping',
  'colocation site-with-disk inf: site disk',
  'order disk-first Mandatory: disk site',
  'colocation apart -inf: batch mail',
  'location home site 150: node2',
  'rsc_defaults resource-stickiness=100',
];

let state = Number(SEED) * 7919;
const pick = (all) => all[(state = (state * 48271) % 2147483647) % all.length];

/** Each gives a page, and what a user does there to get a preview. */
const KINDS = [
  () => [`node/${pick(NODES)}`, /^(End s|S)tandby…/],
  () => [`node/${pick(NODES.slice(1))}`, /^(End s|S)tandby…/],
  () => ['node/node3', /^(End m|M)aintenance…/],
  () => [`resource/${pick([...PRIMITIVES, 'site', 'pings'])}`, /^(Start|Stop)…/],
  () => [`resource/${pick(['mail', 'pings'])}`, /^(Maintenance|Manage)…/],
  () => [`resource/${pick(PRIMITIVES)}`, 'Move…', { 'To node': pick(NODES) }],
  () => [`resource/${pick([...PRIMITIVES, 'pings'])}`, 'Ban…', { Node: pick(NODES), Duration: '1 day' }],
  () => [`resource/${pick(PRIMITIVES)}`, 'Edit…', { fake: String(state) }, 'Parameters'],
  () => [`resource/${pick([...PRIMITIVES, 'site', 'pings', 'dbs'])}`, 'Restart…'],
  () => ['resource/dbs', 'Move promoted role…', { 'To node': pick(NODES) }],
  () => ['constraints', 'Add…', { Resource: pick(['site', 'mail', 'batch']), Node: pick(NODES), Score: pick(['50', '500', '-200']) }, 'Location'],
];

async function openPreview(screen) {
  // taking leftovers back keeps the cluster from running dry
  const hasLeftovers = (await screen.byHand('overview')).body.leftovers.length > pick([0, 1, 2, 3]);
  const [place, button, values, card] = hasLeftovers ? ['', /…$/, null, 'Manual overrides'] : pick(KINDS)();
  await screen.go(place);
  await screen.page.reload();
  if (values) await screen.form(button, values, card && screen.card(card));
  else await screen.find('button', button, card && screen.card(card)).first().click();
  await screen.loaded();
}

async function announced({ dialog }) {
  const fold = dialog.getByText(/steps? in order/);
  if (!(await fold.count())) return [];
  await fold.click();
  const steps = dialog.getByRole('list', { name: 'Steps' });
  return (await steps.innerText()).split('\n');
}

journey(`random changes do what their dialog announced, and nothing else (seed ${SEED})`, async () => {
  const { cluster, screen } = await signedIn(CONFIGURATION);
  const made = [];
  let compared = 0;
  while (made.length < CHANGES) {
    const { last_event } = await cluster.get('status');
    await openPreview(screen);
    if (await screen.dialog.getByRole('alert').count()) continue;
    made.push(await screen.dialog.getByRole('heading').textContent());
    const steps = await announced(screen);
    // where the dialog says that the agent decides on promotion, promotions are not compared
    const isOpen = await screen.dialog.getByText('a promotion may follow').count();
    const certain = (all) => all.filter((step) => !(isOpen && /^(pro|de)mote/.test(step))).sort();
    await screen.confirm();
    await until('a move is finished', async () => !/cli-(prefer|moving)/.test((await cluster.send('cib?section=constraints')).text));
    await cluster.settle();
    const done = (await cluster.eventsAfter(last_event)).filter((it) => it.kind === 'fence' || (it.kind === 'operation' && it.fields.action !== 'monitor'));
    const reported = done.map(({ fields }) => `${fields.action.replace('-agent', '')} ${fields.resource} on ${fields.node}`);
    assert.deepEqual({ made, steps: certain(reported) }, { made, steps: certain(steps) });
    compared += steps.length;
  }
  assert.ok(compared > 0, 'no change had any effect');
  console.log(`${made.length} changes with ${compared} steps went as announced`);
});
