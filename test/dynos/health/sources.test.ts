import { expect, test } from 'vitest';
import { validAppJson } from '../../deploys/builds/valid-app-json.ts';
import { imageChecks } from '../../../src/dynos/health/image-checks.ts';
import type { ProcessType } from '../../../src/ids.ts';
import type { CheckSetting } from '../../../src/ledger/health-checks/check-types.ts';
import { checksOf } from '../../../src/ledger/health-checks/checks-of.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';

const WEB = 'web' as ProcessType;
const IMAGE = {
  Shell: ['/bin/bash', '-c'],
  Healthcheck: { Test: ['CMD-SHELL', 'ping'], Interval: 5e9, Timeout: 0 },
};
const parse = (healthchecks: unknown) => validAppJson(JSON.stringify({ healthchecks })).checks;

test("reads HEALTHCHECK with Docker's defaults and the image's shell, for web only", () => {
  const probe = { tag: 'command', command: ['/bin/bash', '-c', 'ping'] };
  expect(imageChecks(IMAGE, ['worker', 'web']).imageChecks).toEqual({
    web: { probe, intervalMs: 5_000, timeoutMs: 30_000, retries: 3, startPeriodMs: 0 },
  });
  expect(imageChecks(IMAGE, ['release', 'db']).imageChecks).toHaveProperty('db');
});

test.each([null, {}, { Healthcheck: null }, { Healthcheck: { Test: ['NONE'] } }])(
  'finds no check in %j',
  (config) => {
    expect(imageChecks(config, ['web'])).toEqual({});
  },
);

test("reads Dokku's checks, and warns about what it skips", () => {
  const web = [
    { path: '/up', command: [], initialDelay: 7 },
    { listening: true },
    { uptime: 9 },
    { path: '/', warn: true },
  ];
  expect(parse({ web })).toMatchObject({
    byType: {
      web: [{ probe: { path: '/up' }, startPeriodMs: 7_000, isStartOnly: true }, { probe: { ms: 9_000 } }],
    },
    warnings: ['A health check of web is skipped: "warn" is not supported'],
  });
  expect(parse('/health')?.byType).toEqual({});
  expect(parse({ web: [{ path: 'up' }, { uptime: 9 }] })?.byType).toMatchObject({
    web: [{ probe: { ms: 9_000 } }],
  });
});

test('a setting overrides app.json, which overrides the image', () => {
  const image = imageChecks(IMAGE, ['web']) as SlugRef;
  const both = { ...image, checks: parse({ web: [{ path: '/' }] })?.byType ?? {} };
  const given = (setting: CheckSetting, slug: SlugRef) =>
    checksOf({ checks: new Map([[WEB, setting]]) }, slug, WEB);
  expect(given({ retries: 9 }, image)).toMatchObject({
    source: 'image',
    checks: [{ retries: 9, intervalMs: 5_000 }],
  });
  expect(given({}, both).source).toBe('app.json');
  expect(given({ probe: { tag: 'command', command: 'true' } }, both).source).toBe('setting');
  expect(given('off', both).checks).toEqual([]);
});
