// Clusters on the embedded bus, and their consoles, as real processes.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

const { SYSTOLE, SANDBOX, CONSOLE_UID, PATH, PATIENCE } = process.env;
assert.ok(SANDBOX, 'run this by tests/sandbox.sh, as `cargo xtask console` does');

export const PASSWORD = 'correct horse';
export const PATIENCE_MS = 1000 * (PATIENCE ?? 120);
const children = new Set();

export async function until(what, condition) {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(50)) {
    const outcome = await condition().catch(() => false);
    if (outcome) return outcome;
  }
  assert.fail(`waited in vain: ${what}`);
}

export function newFolder(mode = 0o755) {
  const folder = mkdtempSync(join(SANDBOX, 't'));
  chmodSync(folder, mode);
  return folder;
}

export async function systole(words, env) {
  return (await promisify(execFile)(SYSTOLE, words, { env: { PATH, ...env }, maxBuffer: 1 << 28 })).stdout;
}

function start(words, env, options) {
  const child = spawn(SYSTOLE, words, { env: { PATH, ...env }, ...options });
  children.add(child);
  return child.on('exit', () => children.delete(child));
}

export async function end(child) {
  if (children.has(child) && child.kill(child.spawnargs[1] === 'demo' ? 'SIGINT' : 'SIGKILL')) await once(child, 'exit');
}

export const endAll = () => Promise.all([...children].map(end));

/** Starts the program and waits for the address of its console. */
export function serve(words, env, options) {
  const child = start(words, env, options);
  let said = '';
  return new Promise((resolve, reject) => {
    child.stderr.on('data', (part) => (said += part));
    child.stdout.on('data', (part) => {
      const url = (said += part).match(/https:\S+|http:\S+#key=\w+/)?.[0];
      if (url) resolve({ child, url });
    });
    child.on('exit', (code) => reject(new Error(`systole ${words.join(' ')} ended with ${code}:\n${said}`)));
  });
}

/** The statement for a resource that only keeps a file. */
export const dummy = (id, more = '') => `primitive ${id} ocf:pacemaker:Dummy ${more}`;

export class Cluster {
  folder = newFolder();
  daemons = {};

  /** With a fence device and these statements of `crm configure`; without any, it stays empty. */
  static async start(statements, size = 3) {
    const cluster = new Cluster();
    const nodes = Array.from({ length: size }, (_, index) => ({ id: index + 1, name: `node${index + 1}` }));
    mkdirSync(join(cluster.folder, 'bus'));
    writeFileSync(join(cluster.folder, 'bus/bus.json'), JSON.stringify({ cluster_name: 'shop', nodes }));
    for (const [index, { name }] of nodes.entries()) {
      cluster.startNode(name);
      // one after the other, so that node1 is the DC
      await until(`${name} joins`, async () => (await cluster.get('status')).members.filter((it) => it.joined).length > index);
    }
    if (statements) await cluster.configure(`primitive power stonith:fence_systole_demo params directory=${cluster.folder}`, ...statements);
    return cluster;
  }

  socket = (node = 'node1') => join(this.folder, node, 'api.sock');

  startNode(name) {
    const state = join(this.folder, name);
    mkdirSync(state, { recursive: true });
    const log = openSync(join(state, 'daemon.log'), 'a');
    const words = ['daemon', '--node', name, '--bus', join(this.folder, 'bus'), '--state-dir', state];
    this.daemons[name] = start(words, { SYSTOLE_STATE_DIR: state }, { stdio: ['ignore', log, log] });
  }

  /** As the package runs it: over TLS, as a user without rights. */
  console(node = 'node1', port = 0) {
    this.certificates ??= newFolder(0o777);
    const user = CONSOLE_UID && { uid: Number(CONSOLE_UID), gid: Number(CONSOLE_UID) };
    const env = { SYSTOLE_SOCKET: this.socket(node), STATE_DIRECTORY: this.certificates };
    return serve(['console', 'serve', '--address', '127.0.0.1', '--port', String(port)], env, user);
  }

  /** A command as root on node1. */
  run = (line) => systole(line.split(' '), { SYSTOLE_SOCKET: this.socket() });

  /** Lines as a user pastes them there. */
  shell(lines) {
    const names = ['pcs', 'crm'].map((name) => `${name}() { "$SYSTOLE" ${name} "$@"; }\n`).join('');
    return promisify(execFile)('bash', ['-ec', names + lines], { env: { PATH, SYSTOLE, SYSTOLE_SOCKET: this.socket() } });
  }

  async configure(...statements) {
    const file = join(this.folder, 'wanted.crm');
    writeFileSync(file, statements.join('\n') + '\n');
    // the command does not see the agents that a journey gives to the nodes
    await this.run(`apply --force ${file}`);
    await this.settle();
  }

  /** A request to a daemon. */
  async send(path, body, headers, node) {
    const sent = request({ socketPath: this.socket(node), path: `/v1/${path}`, method: body ? 'POST' : 'GET', headers, agent: false });
    const [answer] = await once(sent.end(JSON.stringify(body)), 'response');
    return { status: answer.statusCode, text: await text(answer) };
  }

  get = async (path, node) => JSON.parse((await this.send(path, undefined, {}, node)).text);
  settle = () => until('the cluster settles', async () => (await this.get('status')).settled);
  configuration = async () => (await this.run('crm configure show')).replace(/ \\\n\s+/g, ' ');

  async eventsAfter(sequence) {
    const lines = (await this.send(`events?after=${sequence}&no_follow=true`)).text.split('\n');
    return lines.filter((line) => line.startsWith('data:')).map((line) => JSON.parse(line.slice(5)));
  }

  /** Ends a dummy behind the cluster's back, as soon as it runs there. */
  crash = (id, node) => until(`${id} runs on ${node}`, async () => !rmSync(join(this.folder, node, `scratch/Dummy-${id}.state`)));

  /** Gives each node an agent that is the dummy under another name. */
  installAgent(provider, type, edit = (text) => text) {
    for (const node of Object.keys(this.daemons)) {
      const agents = join(this.folder, node, 'agents/ocf/resource.d');
      mkdirSync(join(agents, provider), { recursive: true });
      writeFileSync(join(agents, provider, type), edit(readFileSync(join(agents, 'pacemaker/Dummy'), 'utf8')), { mode: 0o755 });
    }
  }
}
