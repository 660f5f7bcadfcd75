// The period that the history shows. The address has it in epoch milliseconds, so a link works in every time zone.

import { address } from './address.svelte';
import { route } from './server';

export const period = () => new URLSearchParams(Object.entries(address.query).filter(([name, value]) => ['from', 'to'].includes(name) && Number(value) > 0));

export const routeInPeriod = (name: string, id = '') => `${route(name, id)}&${period()}`;
