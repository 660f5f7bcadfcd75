// What all pages share: the newest overview, the connection, the preview that is open, the change set.

import { address, readAddress } from './address.svelte';
import { ask, follow, oneAtATime, openSession, Refusal } from './server';
import type { Outcome, Overview, Proposal, Row, Wish } from './types';

const CHANGE_SET = 'systole-change-set';

export interface Asked {
  title: string;
  proposals: Proposal[];
  kind: 'change' | 'change set' | 'simulation';
  /** The saved input of a plan that a simulation starts from. */
  plan?: string;
  /** Called when the change was made or added to the change set. */
  done?: () => void;
}

class Shared {
  live = $state.raw<Overview | null>(null);
  /** What the pages show: the live cluster after the `pending` changes. */
  overview = $state.raw<Overview | null>(null);
  results = $state.raw<Outcome[]>([]);
  /** Why the overview cannot be refreshed, and since when. */
  trouble = $state.raw<{ text: string; since: number } | null>(null);
  /** The host that asks for a name and a password. */
  door = $state('');
  asked = $state.raw<Asked | null>(null);
  changeSet = $state.raw<Proposal[]>(JSON.parse(sessionStorage.getItem(CHANGE_SET) ?? '[]'));
  showsChangeSet = true;
  pending = $state.raw<Wish[]>([]);
  /** Why the change set cannot be shown. */
  refusal = $state('');
  /** The outcome of the last change. */
  said = $state.raw<{ text: string; failed: boolean } | null>(null);
  /** The node's clock, each second. */
  now = $state(0);

  /** For pages, which are shown only once there is an overview. */
  get cluster() {
    return this.overview!;
  }
}

export const shared = new Shared();

export function propose(proposal: Proposal, done?: () => void) {
  shared.asked = { title: proposal.title, proposals: [proposal], kind: 'change', done };
}

export function simulate(proposal: Proposal, plan?: string) {
  shared.asked = { title: proposal.title, proposals: [proposal], kind: 'simulation', plan };
}

export const nodeNames = () => shared.cluster.nodes.map((node) => node.name);

/** Ids that a form can choose from. */
export const resourceNames = (wanted = (_: Overview['objects'][number]) => true) => shared.cluster.objects.filter(wanted).map((it) => it.id);

/** Data for a page, with the changes that the overview includes. */
export const read = <T>(path: string) => ask<T>(path, shared.pending.length && address.place[0] !== 'history' ? shared.pending : undefined);

/** It survives a reload of this tab, unless it may contain a secret. */
export function setChangeSet(proposals: Proposal[]) {
  shared.changeSet = proposals;
  showChangeSet(proposals.length > 0);
  sessionStorage.setItem(CHANGE_SET, JSON.stringify(proposals.every((it) => it.storable) ? proposals : []));
}

export function showChangeSet(on: boolean) {
  shared.showsChangeSet = on;
  if (!on) [shared.overview, shared.pending, shared.refusal] = [shared.live, [], ''];
  void refresh();
}

/** The overview's rows, with the results that have come since it was made. */
export function newestRows(): Row[] {
  const { rows, nodes, node, last_event } = shared.cluster;
  const newer = shared.results.filter((it) => it.journal === node && it.sequence > last_event);
  function withResult(row: Row, { resource, node, state }: Outcome): Row {
    const index = resource === row.id ? nodes.findIndex((it) => it.name === node) : -1;
    if (index < 0) return row;
    const marks = { ...row.marks };
    if (state === 'stopped') delete marks[index];
    else marks[index] = state;
    return { ...row, marks, state, note: undefined, tone: state === 'failed' ? 'bad' : state === 'started' ? 'good' : 'notable' };
  }
  return newer.length && !shared.pending.length ? rows.map((row) => newer.reduce(withResult, row)) : rows;
}

/** Parts that are as they were keep their identity, so that their elements are left alone. */
function reuse(old: Overview | null, fresh: Overview): Overview {
  const same = <T>(before: T | undefined, after: T) => (JSON.stringify(before) === JSON.stringify(after) ? before! : after);
  const rows = fresh.rows.map((row, index) => same(old?.rows[index], row));
  return { ...fresh, rows, nodes: same(old?.nodes, fresh.nodes), objects: same(old?.objects, fresh.objects) };
}

let clockOffset = 0;

function lose(text: string) {
  shared.trouble = { text, since: shared.trouble?.since ?? Date.now() };
}

async function load() {
  const live = await ask<Overview>('/data/overview');
  const { changeSet, showsChangeSet } = shared;
  let [shown, pending, refusal] = [live, showsChangeSet ? changeSet.map((it) => it.wish) : [], ''];
  try {
    if (pending.length) shown = await ask<Overview>('/data/overview', pending);
  } catch (problem) {
    [pending, refusal] = [[], (problem as Error).message];
  }
  if (changeSet !== shared.changeSet || showsChangeSet !== shared.showsChangeSet) return load();
  Object.assign(shared, { live, overview: reuse(shared.overview, shown), pending, refusal, now: live.time_ms });
}

export const refresh = oneAtATime(async () => {
  try {
    await load();
    clockOffset = shared.now - Date.now();
    shared.door = '';
    shared.trouble = null;
  } catch (problem) {
    const { host, status, message } = problem as Refusal;
    if (host) shared.door = host;
    else lose(status === 503 ? `The daemon on ${shared.overview?.node ?? 'this node'} is not responding.` : message);
  }
});

export async function begin() {
  // a link that was used before still opens the browser that used it
  await openSession().catch((problem: Error) => lose(problem.message));
  readAddress();
  addEventListener('hashchange', readAddress);
  setInterval(() => {
    shared.now = Date.now() + clockOffset;
    if (shared.trouble) void refresh();
  }, 1000);
  // the progress of a copy and the use of a disk change without an event
  setInterval(() => shared.live?.node && shared.live.stores.length && !shared.door && !document.hidden && void refresh(), 5000);
  const changed = (results: Outcome[] = []) => {
    shared.results = results;
    void refresh();
  };
  void follow(changed, () => lose('The console is not responding.'));
}
