// Measures the console on a live cluster of NODES daemons with RESOURCES resources.

import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { Cluster, end, endAll, PASSWORD } from './support/cluster.mjs';
import { many } from './support/saved.mjs';
import { browser, Screen } from './support/screen.mjs';

const { NODES = 32, RESOURCES = 500, RUNS = 7, SECONDS_EACH = 20 } = process.env;
const report = (what, value) => console.log(`| ${what} | ${value} |`);

async function repeat(what, measure) {
  const times = [];
  for (let run = 0; run < RUNS; run++) times.push(Math.round(await measure(run)));
  times.sort((a, b) => a - b);
  report(what, `${times[times.length >> 1]} ms (${times[0]} to ${times.at(-1)})`);
}

/** The time of the frame after the one in which an element is there, or gone. */
async function painted(page, selector, isThere = true) {
  const afterPaint = ([selector, isThere]) =>
    new Promise((resolve) => {
      const look = () => (Boolean(document.querySelector(selector)) === isThere ? setTimeout(() => resolve(Date.now())) : requestAnimationFrame(look));
      requestAnimationFrame(look);
    });
  return page.evaluate(afterPaint, [selector, isThere]);
}

/** The share of one core that the console's daemon takes while `during` happens once. */
async function load(during = async () => {}) {
  const ticks = () => readFileSync(`/proc/${daemon.pid}/stat`, 'utf8').split(' ').slice(13, 15).reduce((sum, it) => sum + Number(it), 0);
  const [before, begun] = [ticks(), Date.now()];
  await Promise.all([sleep(SECONDS_EACH * 1000), during()]);
  return `${(((ticks() - before) * 1000) / (Date.now() - begun)).toFixed(2)} %`;
}

/** Asks what an open overview asks, in a session of its own. Twenty browsers would take the machine from the cluster. */
async function imitatePage(connection) {
  const signIn = connection.request({ ':method': 'POST', ':path': '/session/user', 'content-type': 'application/json' });
  const [headers] = await once(signIn.end(JSON.stringify({ user: 'bob', password: PASSWORD })), 'response');
  const session = { cookie: headers['set-cookie'][0].split(';')[0], 'x-systole-key': (await json(signIn)).key };
  const get = (name) => connection.request({ ':path': `/data/${name}`, ...session });
  get('changes').on('data', (line) => line.length > 1 && get('overview').resume());
  if (!(await json(get('overview'))).rows) throw new Error('a further console got no overview');
}

const folder = new URL('../../assets/', import.meta.url);
const size = (pack) => Math.round(readdirSync(folder).reduce((sum, name) => sum + pack(readFileSync(new URL(name, folder))).length, 0) / 1000);
report('scripts, styles and page', `${size((it) => it)} kB, ${size(gzipSync)} kB compressed`);

// compressing the input of a plan varies by more than all consoles cost
const cluster = await Cluster.start([...many(Number(RESOURCES)), 'property pe-input-series-max=0'], Number(NODES));
const daemon = cluster.daemons.node1;
const service = `service-${RESOURCES}`;
let isRunning = true;
const toggle = () => {
  const role = (isRunning = !isRunning) ? 'Started' : 'Stopped';
  const xml = `<primitive id="${service}"><meta_attributes id="m"><nvpair id="r" name="target-role" value="${role}"/></meta_attributes></primitive>`;
  return cluster.send('cib', { operation: 'modify', section: 'resources', xml });
};
report('cluster', `${NODES} nodes, ${RESOURCES} resources, a CIB of ${((await cluster.send('cib')).text.length / 1e6).toFixed(1)} MB`);
const alone = [await load(), await load(toggle)];

const { url } = await cluster.console();
const all = `${url}#/?show=all`;
const { page } = await Screen.open(all, 'alice');
await repeat('first view of all rows, after a change that the console has not read yet', async () => {
  await page.goto('about:blank');
  await toggle();
  await cluster.settle();
  await sleep(2000);
  const begun = Date.now();
  await page.goto(all, { waitUntil: 'commit' });
  return (await painted(page, `a[href$="/${service}"]`)) - begun;
});
await repeat('from the result of a start or stop to its mark on the screen', async () => {
  await sleep(2000);
  const { last_event } = await cluster.get('status');
  const mark = isRunning ? `[title^="${service},"]` : `[title^="${service}, started"]`;
  const [shown] = await Promise.all([painted(page, mark, !isRunning), toggle()]);
  await cluster.settle();
  return shown - (await cluster.eventsAfter(last_event)).find((it) => it.kind === 'operation').time_ms;
});

const others = connect(url, { rejectUnauthorized: false });
for (let count = 1; count < 20; count++) await imitatePage(others);
await sleep(5000);
report('manager, quiet cluster: no console, twenty consoles', `${alone[0]}, ${await load()}`);
report(`manager, one change in ${SECONDS_EACH} s: no console, twenty consoles`, `${alone[1]}, ${await load(toggle)}`);
others.destroy();
await sleep(5000);

const killed = Date.now();
const [shown] = await Promise.all([painted(page, '[role=alert] a'), end(cluster.daemons.node2)]);
report('from killing a node to the notice on the screen', `${shown - killed} ms`);
await browser.close();
await endAll();
