// A user at a browser. Elements are found by role and name, as a screen reader does. Waits are for states, never for time.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { Cluster, PASSWORD, PATIENCE_MS } from './cluster.mjs';

const { CHROMIUM = '/usr/bin/chromium', PICTURES, FRESH_PAGES } = process.env;
const near = (path) => new URL(path, import.meta.url).pathname;
const axe = readFileSync(near('../../node_modules/axe-core/axe.min.js'), 'utf8');
export const [DESKTOP, PHONE] = [{ width: 1280, height: 800 }, { width: 390, height: 800 }];

export const browser = await chromium.launch({
  executablePath: CHROMIUM,
  args: ['--disable-background-networking', '--disable-component-update', '--no-first-run', '--disable-gpu', '--ignore-certificate-errors'],
});

/** Errors in the consoles of all pages, violations of the content policy among them. */
export const complaints = [];

export class Screen {
  static async open(url, user) {
    const context = await browser.newContext({ viewport: DESKTOP, locale: 'en-GB' });
    // for work on the pages: those of the last `npm run build`, without building the program again
    if (FRESH_PAGES) await context.route(/\/console\.(js|css)$/, (it) => it.fulfill({ path: near(`../../../assets${new URL(it.request().url()).pathname}`) }));
    const screen = new Screen(await context.newPage());
    await screen.page.goto(url);
    if (user) await screen.signIn(user);
    if (user || url.includes('#key=')) await screen.find('status').waitFor();
    return screen;
  }

  constructor(page) {
    this.page = page;
    this.dialog = page.getByRole('dialog').last();
    page.setDefaultTimeout(PATIENCE_MS);
    page.on('pageerror', (error) => complaints.push(error.stack));
    // a refused request is explained by the page itself
    page.on('console', (it) => it.type() === 'error' && !it.text().startsWith('Failed to load resource') && complaints.push(it.text()));
  }

  find = (role, name, within = this.page) => within.getByRole(role, { name, exact: true });
  card = (name) => this.find('region', name);
  item = (text) => this.find('listitem').filter({ hasText: text });
  press = (name, within) => this.find('button', name, within).click();
  sees = (text, within = this.page) => within.getByText(text).first().waitFor();
  runs = (id, node, role = 'started') => this.find('img', new RegExp(`^${id}, ${role} on ${node}$`)).first().waitFor();

  async go(place) {
    await this.page.evaluate(
      (hash) => location.hash === hash || new Promise((resolve) => (addEventListener('hashchange', () => resolve()), (location.hash = hash))),
      `#/${place}`,
    );
  }

  async signIn(user, password = PASSWORD) {
    await this.fill({ User: user, Password: password });
    const [answer] = await Promise.all([this.page.waitForResponse('**/session/user'), this.press('Sign in')]);
    return answer.status();
  }

  /** Fills fields by their labels; a list is chosen one after the other. */
  async fill(values, within = this.page) {
    for (const [label, value] of Object.entries(values)) {
      const field = within.getByLabel(label, { exact: true });
      if (value === true) await field.check();
      else if ((await field.evaluate((it) => it.tagName)) !== 'SELECT') await field.fill(value);
      else for (const choice of [value].flat()) await field.selectOption(choice);
    }
  }

  /** Opens a form, fills it, and asks for the preview. */
  async form(button, values, within) {
    await this.press(button, within);
    await this.fill(values, this.dialog);
    await this.press('Preview', this.dialog);
  }

  /** Accepts the preview that is open: its button says what its title asks. */
  async confirm() {
    const preview = this.find('dialog', /\?$/);
    await this.press((await preview.getByRole('heading').textContent()).slice(0, -1), preview);
    await preview.waitFor({ state: 'detached' });
  }

  /** A request with this user's session, without the pages. */
  byHand = (path, body) =>
    this.page.evaluate(
      async ([path, body]) => {
        const headers = { 'x-systole-key': localStorage.getItem('systole-key'), 'content-type': 'application/json' };
        const answer = await fetch(`/data/${path}`, { method: body ? 'POST' : 'GET', headers, body: JSON.stringify(body) });
        return { status: answer.status, body: await answer.json() };
      },
      [path, body],
    );

  async applyByHand(wish) {
    const preview = await this.byHand('preview', [wish]);
    assert.equal(preview.status, 200, preview.body.message);
    return this.byHand('apply', { wishes: [wish], promise: preview.body.promise });
  }

  loaded = () => this.page.locator('[aria-busy]').first().waitFor({ state: 'detached' });

  /** No finding of WCAG 2.2 AA, in light and dark. A screen with a name is also checked on a phone, and may be pictured. */
  async check(name) {
    await this.loaded();
    if (!(await this.page.evaluate(() => 'axe' in window))) await this.page.evaluate(axe);
    const wcag = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
    await this.page.emulateMedia({ colorScheme: 'dark' });
    await this.#audit(name, 'dark', ['color-contrast']);
    await this.page.emulateMedia({ colorScheme: 'light' });
    await this.#audit(name, 'light', wcag);
    if (!name) return;
    await this.page.setViewportSize(PHONE);
    await this.#audit(name, 'phone', wcag);
    assert.equal(await this.page.evaluate(() => document.documentElement.scrollWidth), PHONE.width, `${name} is too wide for a phone`);
    await this.page.setViewportSize(DESKTOP);
  }

  async #audit(name, look, runOnly) {
    if (name && PICTURES) await this.page.screenshot({ path: join(PICTURES, `${name}-${look}.png`), fullPage: !(await this.dialog.count()), caret: 'initial' });
    const audit = () =>
      this.page.evaluate(async (runOnly) => {
        const { violations } = await window.axe.run(document, { runOnly, resultTypes: ['violations'] });
        return violations.map((it) => `${it.id}: ${it.nodes[0].html} ${it.nodes[0].failureSummary}`);
      }, runOnly);
    // the page of a live cluster may change while it is audited
    if ((await audit()).length) assert.deepEqual(await audit(), [], `${this.page.url()} (${look})`);
  }
}

/** A cluster, a console on one of its nodes, and alice signed in. */
export async function signedIn(statements, node) {
  const cluster = await Cluster.start(statements);
  const { url, child } = await cluster.console(node);
  return { cluster, url, child, screen: await Screen.open(url, 'alice') };
}

/** Accepts the preview, and gives the configuration once the page shows it. */
export async function accept({ cluster, screen }) {
  await screen.confirm();
  await cluster.settle();
  await screen.page.reload();
  await screen.find('status').waitFor();
  return cluster.configuration();
}
