// The console's figures in BENCHMARKS.md, on a live cluster of NODES daemons with RESOURCES resources.

import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { Cluster, end, endAll } from './support/cluster.mjs';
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

const folder = new URL('../../assets/', import.meta.url);
const size = (pack) => Math.round(readdirSync(folder).reduce((sum, name) => sum + pack(readFileSync(new URL(name, folder))).length, 0) / 1000);
report('scripts, styles and page', `${size((it) => it)} kB, ${size(gzipSync)} kB compressed`);

const cluster = await Cluster.start(many(Number(RESOURCES)), Number(NODES));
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

// each has its own session and subscription; few rows, so that the browsers leave the machine some room
const others = [];
while (others.length < 19) others.push(await Screen.open(`${url}#/?show=attention`, 'bob'));
report('manager, quiet cluster: no console, twenty consoles', `${alone[0]}, ${await load()}`);
report(`manager, one change in ${SECONDS_EACH} s: no console, twenty consoles`, `${alone[1]}, ${await load(toggle)}`);
await Promise.all(others.map((it) => it.page.context().close()));

const killed = Date.now();
const [shown] = await Promise.all([painted(page, '[role=alert] a'), end(cluster.daemons.node2)]);
report('from killing a node to the notice on the screen', `${shown - killed} ms`);
await browser.close();
await endAll();
