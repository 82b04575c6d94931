import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { scriptsFolder, scriptsVersion } from '../../../outside/server-scripts.ts';
import { judgeScripts } from '../../../src/data/databases/setup/judge-scripts.ts';
import { stampOf } from '../../../src/data/databases/setup/was-shipped.ts';
import { DATABASE_ENGINES } from '../../../src/lib/databases/engines.ts';

const [OWN, OTHER, EDITED] = ['a'.repeat(40), 'b'.repeat(40), 'c'.repeat(40)];

test.each(DATABASE_ENGINES)('the stamp of the %s scripts names their version', async (engine) => {
  const stamps = readdirSync(scriptsFolder(engine)).filter((name) => name.startsWith(stampOf('')));
  expect(stamps, `Rename the stamp in services/${engine}, in the commit that changes the scripts`).toEqual([
    stampOf(await scriptsVersion(engine)),
  ]);
});

test.each([
  ['this version', OWN, [], 'current'],
  ['another version', OTHER, [stampOf(OTHER)], 'other'],
  ['0.10.0', 'e348e7f603e1d1d0bdc9f20dac45d09d3f37eeed', [], 'other'],
  ['the first version', 'fe540ebaeba3b4c1c40fb27966458f819ebf30f9', [], 'other'],
  ['an edited installation', EDITED, [stampOf(OTHER)], 'edited'],
  ['an edited installation without a stamp', EDITED, [], 'edited'],
])('recognizes the scripts of %s', (_, version, names, tag) => {
  const slug = { commit: version, processTypes: {} } as never;
  expect(judgeScripts('redis', slug, { version, names, start: '' }, OWN).tag).toBe(tag);
});

test('leaves alone the scripts of another version that a user has deployed', () => {
  const found = { version: OTHER, names: [stampOf(OTHER)], start: '' };
  expect(judgeScripts('redis', { commit: EDITED } as never, found, OWN).tag).toBe('edited');
});
