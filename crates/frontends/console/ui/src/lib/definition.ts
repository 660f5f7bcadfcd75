// Elements of the configuration that forms edit in place. The server generates missing ids.

import type { Definition, Pair } from './types';

export const element = (tag: string, attributes: Record<string, string> = {}, children: Definition[] = []): Definition => ({ tag, attributes, children });

export const childrenOf = (parent: Definition | undefined, tag: string) => parent?.children.filter((it) => it.tag === tag) ?? [];

/** An empty value removes the attribute. */
export function setAttribute(it: Definition, name: string, value?: string) {
  if (value) it.attributes[name] = value;
  else delete it.attributes[name];
}

export function remove(parent: Definition, child: Definition) {
  parent.children = parent.children.filter((it) => it !== child);
}

/** Sets that have a rule, or refer to another set, are edited as text. */
const plainSet = (owner: Definition, tag: string) => childrenOf(owner, tag).find((it) => !it.attributes['id-ref'] && !childrenOf(it, 'rule').length);

export const valuesOf = (owner: Definition, tag: string): Pair[] =>
  childrenOf(plainSet(owner, tag), 'nvpair').flatMap(({ attributes: { name, value } }) => (name ? [[name, value ?? '']] : []));

/** An empty value removes its name. */
export function setValues(owner: Definition, tag: string, values: Pair[]) {
  if (values.some(([, value]) => value) && !plainSet(owner, tag)) owner.children.push(element(tag));
  const set = plainSet(owner, tag);
  if (!set) return;
  for (const [name, value] of values) {
    const pair = set.children.find((it) => it.attributes.name === name);
    if (pair && value) pair.attributes.value = value;
    else if (pair) remove(set, pair);
    else if (value) set.children.push(element('nvpair', { name, value }));
  }
}

export const ROLES = ['Started', 'Promoted', 'Unpromoted'];
export const ACTIONS = ['start', 'promote', 'demote', 'stop'];
export const CONSTRAINTS = { location: 'Location', together: 'Colocation', order: 'Order', ticket: 'Ticket' };
export const CLONE_OPTIONS = ['clone-max', 'clone-node-max', 'promoted-max', 'promoted-node-max', 'interleave', 'notify', 'ordered', 'globally-unique'];
