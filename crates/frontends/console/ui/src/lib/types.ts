// What the console answers; the Rust side is in src/pages and src/actions.

export type Tone = 'good' | 'notable' | 'bad';
export type Mark = 'failed-before' | 'started' | 'unpromoted' | 'promoted' | 'pending' | 'failed';
export type Pair = [name: string, value: string];

/** The words are those of src/actions/wish.rs. */
export type Wish = { do: string } & Record<string, unknown>;

/** A wish, and what the button that carries it out says. */
export interface Proposal {
  title: string;
  wish: Wish;
  /** Its preview found no secret in it. */
  storable?: boolean;
}

/** An element of the configuration. */
export interface Definition {
  tag: string;
  attributes: Record<string, string>;
  children: Definition[];
}

export type Readiness = 'ready' | 'unknown' | 'blocked';

export interface Row {
  id: string;
  /** The name of the service, if it differs from the id. */
  name?: string;
  kind: string;
  depth: number;
  tone: Tone;
  state: string;
  note?: string;
  failover?: [state: Readiness, reason: string];
  addresses?: string[];
  /** By the node's index. */
  marks: Record<string, Mark>;
}

/** A database or disk. */
export interface Store {
  id: string;
  name: string;
  kind: string;
  /** The resources whose pages show it. */
  resources: string[];
  summary: [tone: Tone, text: string] | null;
  copies: { node: string; tone: Tone; text: string; progress: number | null }[];
  file_systems: { directory: string; used_percent: number; text: string; is_nearly_full: boolean }[];
}

export interface Node {
  name: string;
  state: string;
  tone: Tone;
  dc: boolean;
  guest: boolean;
}

export interface ConfiguredObject {
  id: string;
  kind: string;
  agent: string | null;
  inside: string[];
  members: string[];
  disabled: boolean;
}

export interface Attention {
  text: string;
  details: string[];
  resources: string[];
  nodes: string[];
  author: [user: string, seconds: number] | null;
  offer: (Proposal & { label: string }) | null;
  command: string | null;
  explanation: string | null;
  needs_device: boolean;
  risk: 'safe' | 'interrupts' | 'data-loss';
}

export interface Line {
  time_ms: number;
  severity: string;
  kind: string;
  text: string;
}

export interface Overview {
  cluster: string | null;
  node: string | null;
  user: string | null;
  rights: { read_all: boolean; write_some: boolean; write_all: boolean };
  time_ms: number;
  last_event: number;
  verdict: string;
  tone: Tone;
  quorate: boolean;
  votes: string | null;
  takes_changes: boolean;
  fencing_enabled: boolean;
  fencing_fails: boolean;
  label: string;
  has_history: boolean;
  maintenance: boolean;
  problems: Attention[];
  risks: Attention[];
  leftovers: Attention[];
  roll: [text: string, needsAdministrator: boolean] | null;
  notices: { time_ms: number; text: string }[];
  nodes: Node[];
  rows: Row[];
  stores: Store[];
  objects: ConfiguredObject[];
  tickets: [id: string, granted: boolean][];
  progress: { plan: number; done: number; total: number; waiting: { what: string; since_ms: number; limit_ms: number | null }[] } | null;
  last_lines: Line[];
}

export interface Outcome {
  journal: string;
  sequence: number;
  resource: string;
  node: string;
  state: 'started' | 'stopped' | 'failed';
}

export interface Sentence {
  id: string;
  kind: 'location' | 'together' | 'order' | 'ticket';
  text: string;
  resources: string[];
  stages: string[][];
  node: string | null;
  strength: string;
  simple: boolean;
}

export interface Why {
  id: string;
  active_on: string[];
  obstacles: Attention[];
  failover: Attention[];
  remarks: string[];
  nodes: { name: string; score: string; chosen: boolean; unavailable: string | null; parts: Pair[]; promotion: Pair[] }[];
  outlook: string;
}

export interface Operation {
  id?: string;
  name: string;
  values: Pair[];
}

export interface Budget {
  resource: string;
  node: string;
  text: string;
  used: number;
  allowed: number | null;
  forgotten_at: number | null;
}

export interface Run {
  resource: string;
  node: string;
  operation: string;
  at: number | null;
  took_ms: number | null;
  limit_ms: number | null;
  result: string;
}

export interface ResourcePage extends ConfiguredObject {
  description: string;
  template: string | null;
  since: number | null;
  why: Why[];
  parameters: Pair[];
  meta: Pair[];
  utilization: Pair[];
  needs: Pair[];
  fits_on: string[];
  other_sets: string[];
  policy: string | null;
  operations: Operation[];
  constraints: Sentence[];
  failures: Run[];
  budgets: Budget[];
  runs: Run[];
  availability: Availability | null;
  timeline: Line[];
}

export interface NodeRow extends Node {
  kind: string;
  addresses: string[];
  dead_links: string[];
  standby: boolean;
  drained: boolean;
  maintenance: boolean;
  online: boolean;
  running: string[];
  fenced_by: string[][];
  fencing_gaps: string[];
  proof: { at: number; how: string; took_ms: number | null } | null;
  fencing_failure: string | null;
  last_fenced: string | null;
}

export interface NodePage extends NodeRow {
  services: Pair[];
  levels: string[][];
  attributes: Pair[];
  transient: Pair[];
  utilization: Pair[];
  used: Record<string, number>;
  budgets: Budget[];
  runs: Run[];
  timeline: Line[];
}

export interface Field {
  name: string;
  /** Shown instead of an older name that the configuration uses. */
  label?: string;
  aliases?: string[];
  kind?: string;
  words?: string[];
  default?: string | null;
  short?: string;
  long?: string;
  required?: boolean;
  advanced?: boolean;
  secret?: boolean;
  restarts?: boolean | null;
  taken?: [resource: string, value: string][];
}

export interface AgentForm {
  short: string;
  long: string;
  fields: Field[];
  operations: Operation[];
}

export interface Effects {
  services: { resource: string; kind: 'down' | 'interrupted' | 'starts' | 'unnoticed' | 'anyway'; text: string; detail: string | null }[];
  untouched: number;
  fenced: string[];
  at_risk: string[];
  steps: string[];
  endless: boolean;
}

export interface Action {
  id: number;
  label: string;
  task: 'start' | 'stop' | 'promote' | 'demote' | 'migrate-to' | 'migrate-from' | 'reload' | 'fence' | 'leave' | null;
  after: number[];
}

export interface Preview {
  promise: string;
  effects: Effects;
  later: Effects | null;
  graph: Action[];
  notes: string[];
  differences: string[];
  xml: string[];
  commands: string[];
  has_secret: boolean;
  obstacle: string | null;
  last_change: Version | null;
}

export interface Outage {
  service: string;
  from: string;
  to: string | null;
  began_ms: number;
  last_seen_ms: number | null;
  ended_ms: number | null;
  at_least_ms: number;
  length: string;
  in_gap: boolean;
  obstacle: string | null;
}

export interface Incident {
  time_ms: number;
  cause: string;
  failure: boolean;
  open: boolean;
  evidence: string[];
  steps: { time_ms: number; text: string; failure: boolean; changes?: string[] }[];
  more: number;
  outages: Outage[];
  prevention: string[];
  unknown: string[];
  plan: number | null;
}

export interface Availability {
  from_ms: number;
  to_ms: number;
  outages: (Outage & { incident: number; cause: string; failure: boolean })[];
}

export interface Version {
  number: number;
  at: number;
  user: string | null;
  program: string;
  node: string;
  command: string | null;
  differences: string[];
}

export interface Plan {
  time_ms: number;
  number: number;
  dc: string;
  reason: string;
  summary: string[];
  file: string | null;
}

export interface Replay {
  nodes: Node[];
  rows: Row[];
  steps: string[];
  affected: string[];
  graph: Action[];
  differences: string[];
  today: string[];
}

export interface Wizard {
  name: string;
  category: string;
  title: string;
  about: string;
  better_command: { name: string; example: string; reason: string } | null;
  fields: Field[];
  example: Pair[];
}

export interface Settings {
  options: Pair[];
  resource_defaults: Pair[];
  operation_defaults: Pair[];
  alerts: Definition[];
  access: { enabled: boolean; roles: Pair[]; holders: { name: string; group: boolean; roles: string[] }[] };
}

export interface HostIssue { text: string; fix: string; impact: string }

export interface HostCell {
  state: 'active' | 'ready' | 'unknown' | 'warning' | 'failed' | 'offline';
  issues: HostIssue[];
  accepted: HostIssue[];
  last_ran: number | null;
  untried: boolean;
  notes: string[];
}

export interface HostChecks {
  nodes: { name: string; checked: number | null }[];
  services: { id: string; nodes: Record<string, HostCell> }[];
}
