// What all pages share: the newest overview, the connection, the preview that is open, the change set.

import { readAddress } from './address.svelte';
import { ask, follow, oneAtATime, openSession, Refusal } from './server';
import type { Outcome, Overview, Proposal, Row } from './types';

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
  overview = $state.raw<Overview | null>(null);
  results = $state.raw<Outcome[]>([]);
  /** Why the overview cannot be refreshed, and since when. */
  trouble = $state.raw<{ text: string; since: number } | null>(null);
  /** The host that asks for a name and a password. */
  door = $state('');
  asked = $state.raw<Asked | null>(null);
  changeSet = $state.raw<Proposal[]>([]);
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

/** Ids that a form can choose from, with those that the change set is going to add. */
export function resourceNames(wanted = (_: Overview['objects'][number]) => true): string[] {
  const added = shared.changeSet.filter((it) => it.wish.do === 'add').map((it) => it.wish.id as string);
  return [...new Set([...shared.cluster.objects.filter(wanted).map((it) => it.id), ...added])];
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
  return newer.length ? rows.map((row) => newer.reduce(withResult, row)) : rows;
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

export const refresh = oneAtATime(async () => {
  try {
    shared.overview = reuse(shared.overview, await ask<Overview>('/data/overview'));
    shared.now = shared.overview.time_ms;
    clockOffset = shared.now - Date.now();
    shared.door = '';
    shared.trouble = null;
  } catch (problem) {
    const { host, status, message } = problem as Refusal;
    if (host) shared.door = host;
    else lose(status === 503 ? `The cluster manager on ${shared.overview?.node ?? 'this node'} does not answer.` : message);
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
  const changed = (results: Outcome[] = []) => {
    shared.results = results;
    void refresh();
  };
  void follow(changed, () => lose('The console does not answer.'));
}
