// Times, numbers and marks as words.

import type { Mark, Node, Row } from './types';

/** What stands in the place of a secret. */
export const MASKED = '******';

/** What an id may look like, as the `pattern` of an input. */
export const ID = '[\\p{L}_][\\p{L}0-9_.\\-]*';

export const MARKS: Record<Mark, string> = {
  started: 'started',
  promoted: 'promoted',
  unpromoted: 'unpromoted',
  pending: 'pending',
  failed: 'failed',
  'failed-before': 'failed earlier',
};

export const FAILOVER_TONES = { ready: 'good', unknown: 'notable', blocked: 'bad' };

export const count = (number: number, one: string, many = `${one}s`) => `${number} ${number === 1 ? one : many}`;

export const clock = (ms: number) => new Date(ms).toLocaleTimeString(undefined, { hourCycle: 'h23' });

export const when = (ms: number) => new Date(ms).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });

export function duration(ms: number): string {
  const seconds = Math.max(ms / 1000, 0.1);
  if (seconds < 10) return `${Number(seconds.toFixed(1))} s`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 2 * 3600) return `${Math.round(seconds / 60)} min`;
  return seconds < 48 * 3600 ? `${Math.round(seconds / 3600)} hours` : `${Math.round(seconds / 86400)} days`;
}

export const ago = (ms: number, now: number) => (now - ms < 120_000 ? 'just now' : `${duration(now - ms)} ago`);

/** The nodes on which a resource is active. */
export const placesOf = (row: Row | undefined, nodes: Node[], only?: Mark) =>
  Object.entries(row?.marks ?? {}).flatMap(([index, mark]) => (mark === 'failed-before' || (only && mark !== only) ? [] : [nodes[Number(index)].name]));

/** A sentence that was written for a terminal. */
export const prose = (text: string) =>
  text
    .replace(/docs\/(?:\w+\/)*([\w-]+)\.md/g, (_, page: string) => `see "${page.replaceAll('-', ' ')}" in the manual`)
    .replace(/see see /g, 'see ')
    .replace(/ \(line \d+ of the CIB\)/g, '')
    .replace(/\b(\d+)s(\d{1,3})ms\b/g, (_, seconds: string, ms: string) => duration(Number(seconds) * 1000 + Number(ms)));

export const isCommand = (text: string) => /^(pcs|crm\w*|systole|systemctl|stonith_admin|cibadmin) /.test(text);
