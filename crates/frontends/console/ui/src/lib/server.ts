// Requests to the console. Each carries the half of the session that only this page has.

import type { Outcome } from './types';

const STORED = 'systole-key';

export class Refusal extends Error {
  status: number;
  /** The host that asks for a name and a password, if that is what is missing. */
  host?: string;
  constructor(status: number, message: string, host?: string) {
    super(message);
    this.status = status;
    this.host = host;
  }
}

// only requests that follow a click or a key keep the session alive
let present = true;
for (const sign of ['pointerdown', 'keydown', 'wheel']) addEventListener(sign, () => (present = true), { passive: true });

/** Exchanges the key of the link, which never leaves this function, for a session. */
export async function openSession(): Promise<void> {
  const key = new URLSearchParams(location.hash.slice(1)).get('key');
  if (!key) return;
  history.replaceState(null, '', location.pathname + '#/');
  const answer = await ask<{ key: string }>('/session', { key });
  localStorage.setItem(STORED, answer.key);
}

/** Lets a member of the cluster's group in. */
export async function signIn(user: string, password: string): Promise<void> {
  const answer = await ask<{ key: string }>('/session/user', { user, password });
  localStorage.setItem(STORED, answer.key);
}

export async function signOut(): Promise<void> {
  await ask('/session/end', {});
  localStorage.removeItem(STORED);
}

/** GET without a body, POST with one. */
export async function ask<T>(path: string, body?: unknown): Promise<T> {
  const response = await send(path, body);
  return (await response.json()) as T;
}

export async function send(path: string, body?: unknown, signal?: AbortSignal): Promise<Response> {
  const headers: Record<string, string> = { 'x-systole-key': localStorage.getItem(STORED) ?? '' };
  if (body !== undefined) headers['content-type'] = 'application/json';
  if (present) headers['x-systole-present'] = 'yes';
  present = false;
  let response: Response;
  try {
    response = await fetch(path, {
      method: body === undefined ? 'GET' : 'POST',
      headers,
      body: body === undefined ? undefined : JSON.stringify(body),
      signal,
    });
  } catch {
    throw new Refusal(0, 'The console is not responding.');
  }
  if (response.ok) return response;
  const problem = await response.json().catch(() => ({ message: response.statusText }));
  throw new Refusal(response.status, problem.message, problem.host);
}

/** The console sends a line every three seconds; a host that lost its power sends nothing, and closes nothing. */
const SILENCE_MS = 10_000;

/** Calls `changed` each time that the cluster has changed, and `lost` while there is no connection. */
export async function follow(changed: (results?: Outcome[]) => void, lost: () => void): Promise<never> {
  for (;;) {
    const stream = new AbortController();
    const watch = () => setTimeout(() => stream.abort(), SILENCE_MS);
    let silence = watch();
    try {
      const reader = (await send('/data/changes', undefined, stream.signal)).body!.pipeThrough(new TextDecoderStream()).getReader();
      let rest = '';
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        clearTimeout(silence);
        silence = watch();
        const lines = (rest + part.value).split('\n');
        rest = lines.pop()!;
        for (const line of lines) if (line) changed(JSON.parse(line));
      }
      changed();
    } catch (problem) {
      if (problem instanceof Refusal && problem.status === 401) changed();
      else lost();
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

/** The address of a route of `src/data.rs`. */
export const route = (name: string, id = '', plan?: string | null) => `/data/${name}?${new URLSearchParams(plan ? { id, plan } : { id })}`;

/** Runs `work` once at a time; calls that come meanwhile cause one more run. */
export function oneAtATime(work: () => Promise<void>): () => Promise<void> {
  let waiting = 0;
  return async () => {
    if (waiting++) return;
    while (waiting) {
      waiting = 1;
      await work();
      waiting -= 1;
    }
  };
}

export function download(name: string, content: BlobPart) {
  const href = URL.createObjectURL(new Blob([content]));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}
