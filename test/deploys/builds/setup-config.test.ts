import { expect, test } from 'vitest';
import { readAppJson } from '../../../src/deploys/builds/app-json.ts';
import { validAppJson } from './valid-app-json.ts';
import { setupConfig } from '../../../src/deploys/builds/setup-config.ts';

const APP_JSON = JSON.stringify({
  env: { A: 'all', B: 'all', KEY: { generator: 'secret' }, ASK: {}, MAYBE: { required: false } },
  formation: { web: { quantity: 2 }, worker: { quantity: 1 } },
  buildpacks: [{ url: 'heroku/nodejs' }],
  addons: ['kith-redis', { plan: 'kith-postgresql:small', as: 'DATABASE', options: { version: 15 } }],
  stack: 'heroku-24',
  environments: {
    review: { env: { B: 'review', ASK: 'none' }, formation: { web: { quantity: 1 } }, addons: [] },
  },
});

test("merges an environment's overrides into app.json by key", () => {
  const review = validAppJson(APP_JSON, 'review');
  expect(review.env.map(({ key, value }) => [key, value])).toEqual([
    ['A', 'all'],
    ['B', 'review'],
    ['KEY', { generator: 'secret' }],
    ['ASK', 'none'],
    ['MAYBE', null],
  ]);
  expect(review.setup.formation).toEqual({
    web: { quantity: 1, size: null },
    worker: { quantity: 1, size: null },
  });
  expect(review.addons).toEqual([]);
  expect(review.buildpacks).toEqual(['heroku/nodejs']);
  expect(validAppJson(APP_JSON, 'test').env).toEqual(validAppJson(APP_JSON).env);
});

test('reads add-ons as plan names or as objects with a name and options', () => {
  expect(validAppJson(APP_JSON).addons).toEqual([
    { plan: 'kith-redis', as: null, options: {} },
    { plan: 'kith-postgresql:small', as: 'DATABASE', options: { version: '15' } },
  ]);
});

test('reports all app.json errors at once', () => {
  const read = readAppJson('{"env":{"A B":"1"},"formation":{"web":{"quantity":-1}},"addons":[1]}');
  expect(read).toMatchObject({ errors: [expect.any(String), expect.any(String), expect.any(String)] });
});

test('prefers request values to stage values to app.json, and lists missing config vars', () => {
  const appJson = validAppJson(APP_JSON);
  expect(setupConfig(appJson, { A: 'stage', EXTRA: '1' }, { A: 'given' })).toEqual({
    set: { A: 'given', B: 'all', KEY: null, EXTRA: '1' },
    missing: ['ASK'],
  });
  expect(setupConfig(appJson, {}, { ASK: '' }).missing).toEqual([]);
});
