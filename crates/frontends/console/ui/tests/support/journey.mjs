// JOURNEYS chooses by a regular expression; without it the quick ones run.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { endAll } from './cluster.mjs';
import { browser, complaints } from './screen.mjs';

const { JOURNEYS } = process.env;
after(() => browser.close());

export function journey(name, steps, isQuick = false) {
  if (!(JOURNEYS ? new RegExp(JOURNEYS).test(name) : isQuick)) return;
  test(name, async () => {
    try {
      await steps();
      assert.deepEqual(complaints, []);
    } catch (error) {
      const page = browser.contexts().at(-1)?.pages()[0];
      console.error(`${name}: on the screen:`, (await page?.innerText('body'))?.replace(/\s+/g, ' ').slice(-2500), complaints);
      throw error;
    } finally {
      await Promise.all(browser.contexts().map((it) => it.close()));
      await endAll();
      complaints.length = 0;
    }
  });
}

export const quickJourney = (name, steps) => journey(name, steps, true);
