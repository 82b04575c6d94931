import { expect, test } from 'vitest';
import {
  planStackStart,
  type StackAtStart,
  type StackStart,
} from '../../../src/deploys/stack/plan-stack-start.ts';

const PRUNED: StackAtStart = {
  isPresent: false,
  isOutdated: true,
  usedProcesses: false,
  hasDynos: false,
  hasRestarted: false,
};

test.each<[string, Partial<StackAtStart>, StackStart]>([
  ['serves without dynos while it imports a missing image', {}, 'without-dynos'],
  ['uses an outdated image until the new one is imported', { isPresent: true, hasDynos: true }, 'skip'],
  ['does not repeat a failed import', { hasRestarted: true }, 'skip'],
  ['keeps using processes', { usedProcesses: true }, 'skip'],
  ['starts no restored app as a process', { usedProcesses: true, isRestoring: true }, 'without-dynos'],
  [
    'adopts processes during a pull',
    { usedProcesses: true, hasDynos: true, isOutdated: false },
    'background',
  ],
  ['adopts its containers at once after a prune', { hasDynos: true, hasToolbox: true }, 'background'],
  ['never starts without its surviving containers', { hasDynos: true }, 'wait'],
])('a starting agent %s', (_name, found, plan) => {
  expect(planStackStart({ ...PRUNED, ...found })).toBe(plan);
});
