import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readAppJson } from '../../../src/deploys/builds/app-json.ts';
import { validAppJson } from './valid-app-json.ts';
import { FakeHost } from './fake-host.ts';
import { setUpConfig } from '../../../agent/deploys/builds/set-up-app.ts';

test('reads env, formation, buildpacks and postdeploy from app.json and ignores unknown fields', () => {
  const read = validAppJson(
    JSON.stringify({
      name: 'shop',
      addons: ['x:free'],
      env: {
        A: 'a',
        N: 3,
        KEY: { generator: 'secret' },
        ASK: { description: 'who' },
        OPT: { required: false },
      },
      formation: { web: { quantity: 2, size: 'Standard-1X' }, worker: {} },
      buildpacks: [{ url: 'heroku/nodejs' }],
      scripts: { postdeploy: 'npm run seed' },
    }),
  );
  expect(read.env).toEqual([
    { key: 'A', value: 'a', required: true },
    { key: 'N', value: '3', required: true },
    { key: 'KEY', value: { generator: 'secret' }, required: true },
    { key: 'ASK', value: null, required: true },
    { key: 'OPT', value: null, required: false },
  ]);
  expect(read.buildpacks).toEqual(['heroku/nodejs']);
  expect(read.setup).toEqual({
    formation: { web: { quantity: 2, size: 'Standard-1X' }, worker: { quantity: 1, size: null } },
    postdeploy: 'npm run seed',
  });
});

test('accepts variants found in real app.json files', () => {
  const formationOf = (formation: unknown) => validAppJson(JSON.stringify({ formation })).setup.formation;
  expect(
    formationOf({ web: { quantity: '2', size: 'free' }, w: { size: 'hobby' }, p: { size: 'private-s' } }),
  ).toEqual({
    web: { quantity: 2, size: 'Eco' },
    w: { quantity: 1, size: 'Basic' },
    p: { quantity: 1, size: 'Standard-2X' },
  });
  expect(formationOf([{ process: 'web', quantity: 1, size: 'standard-1x' }])).toEqual({
    web: { quantity: 1, size: 'Standard-1X' },
  });
  expect(formationOf([{ type: 'web', quantity: 2 }])).toEqual({ web: { quantity: 2, size: null } });
  expect(() => formationOf([{ quantity: 1 }])).toThrow('is not a valid process type');
  const text = `{
    // Comments, and commas at the end
    "expo": { "slug": "x" }, "cron": [{ "command": "true" }], /* "env": 1, */
    "env": {
      "URL": "https://example.com//a,]", "ID": { "value": 12345678901234567890 }, "V": 1.10,
      "DEBUG": { "value": false, "required": "true" }, "ASK": null,
    },
    "buildpacks": ["heroku/nodejs", { "url": "heroku/go" },],
  }`;
  const read = validAppJson(text);
  expect(Object.fromEntries(read.env.map(({ key, value }) => [key, value]))).toEqual({
    URL: 'https://example.com//a,]',
    ID: '12345678901234567890',
    V: '1.10',
    DEBUG: 'false',
    ASK: null,
  });
  expect(read.buildpacks).toEqual(['heroku/nodejs', 'heroku/go']);
  const review =
    '{"formation":{"web":{"quantity":2}},"environments":{"review":{"formation":[{"process":"web"}]}}}';
  expect(validAppJson(review, 'review').setup.formation).toEqual({ web: { quantity: 1, size: null } });
});

test('reports the invalid field in app.json', () => {
  expect(() => validAppJson('{')).toThrow(/it is not valid JSON/);
  expect(() => validAppJson('{"formation":{"web":{"size":"huge"}}}')).toThrow(
    /"formation\.web\.size": .*unknown dyno size/,
  );
  expect(() => validAppJson('{"env":{"A B":"1"}}')).toThrow(/"env\.A B"/);
  expect(() => validAppJson('{"formation":{"web":{"quantity":-1}}}')).toThrow(/"formation\.web\.quantity"/);
  expect(() => validAppJson('{"env":{"A":"caf\uFFFD"}}')).toThrow('not UTF-8');
  expect(() => validAppJson('{"env":{"A":{"generator":"x"}}}')).toThrow(
    '"env.A.generator": the only supported generator',
  );
  expect(() => validAppJson('[]')).toThrow('not a JSON object');
});

test('warns about a required config var with an empty value', async () => {
  const localPeer = new FakeHost();
  const { id } = localPeer.createApp('bot');
  const { env } = validAppJson(
    '{"env":{"TOKEN":{"value":""},"MAY":{"value":"","required":false},"EMPTY":""}}',
  );
  const lines: string[] = [];
  await setUpConfig(localPeer, localPeer.app(id), { env }, { user: 'me@example.com' }, (line) =>
    lines.push(line),
  );
  expect(lines).toEqual([
    '-----> Setting config vars from app.json: TOKEN, MAY, EMPTY',
    ' !     app.json requires the config var TOKEN, which has no value: kith config:set TOKEN=VALUE -a APP',
  ]);
});

test('sets unset config vars in one release before the first build, and lists those without a value', async () => {
  const localPeer = new FakeHost();
  const { id } = localPeer.createApp('shop');
  localPeer.setConfig(id, { A: 'mine' });
  const { env } = validAppJson('{"env":{"A":"a","B":"b","KEY":{"generator":"secret"},"ASK":{}}}');
  const lines: string[] = [];
  const after = await setUpConfig(localPeer, localPeer.app(id), { env }, { user: 'me@example.com' }, (line) =>
    lines.push(line),
  );
  const values = [...after.config].map(([key, { value }]) => [key, Buffer.from(value ?? []).toString()]);
  expect(Object.fromEntries(values)).toEqual({
    A: 'mine',
    B: 'b',
    KEY: expect.stringMatching(/^[0-9a-f]{64}$/) as string,
  });
  expect(after.releases.size).toBe(3);
  expect(lines.join('\n')).toMatch(
    /Setting config vars from app\.json: B, KEY\n.*requires the config var ASK/,
  );
  await setUpConfig(localPeer, after, { env }, { user: 'me@example.com' }, () => {});
  expect(localPeer.app(id).releases.size).toBe(3);
});

test('skips invalid jobs and health checks, and keeps the rest', () => {
  const daily = { command: 'report', schedule: '@daily' };
  const cron = [{ command: 'warm', schedule: '@reboot' }, daily, daily, 7];
  const healthchecks = { web: [{ path: 'up' }, { path: '/up' }], 'no type': [], worker: 1 };
  const read = validAppJson(JSON.stringify({ cron, healthchecks }));
  expect(read.jobs).toMatchObject([{ command: 'report' }]);
  expect(read.checks?.byType).toEqual({ web: [expect.objectContaining({ isStartOnly: true })] });
  expect(read.skipped?.map((reason) => reason.split('"')[1])).toEqual([
    'cron.0.schedule',
    'cron.3',
    'healthchecks.web.0.path',
    'healthchecks.no type',
    'healthchecks.worker',
  ]);
  expect(() => validAppJson(JSON.stringify({ cron, stack: 1 }))).toThrow('"stack"');
});

test('any value of cron or healthchecks still deploys', () => {
  const entry = fc.oneof(fc.jsonValue(), fc.record({ schedule: fc.jsonValue(), path: fc.jsonValue() }));
  const value = fc.oneof(fc.jsonValue(), fc.array(entry), fc.dictionary(fc.string(), fc.array(entry)));
  fc.assert(
    fc.property(value, value, (cron, healthchecks) => {
      expect(validAppJson(JSON.stringify({ cron, healthchecks, stack: 'x' })).stack).toBe('x');
    }),
    { seed: 1, numRuns: 60 },
  );
});

test('no value of any field hides the other fields', () => {
  const key = fc.constantFrom(
    'web',
    'a b',
    'type',
    'url',
    'plan',
    'size',
    'value',
    'postdeploy',
    '__proto__',
  );
  const nest = (inner: fc.Arbitrary<unknown>) => fc.oneof(inner, fc.array(inner), fc.dictionary(key, inner));
  const field = fc.constantFrom('env', 'formation', 'buildpacks', 'scripts', 'addons', 'environments');
  fc.assert(
    fc.property(field, nest(nest(fc.constantFrom<unknown>(null, -1, '', 'x', {}))), (name, value) => {
      expect(readAppJson(JSON.stringify({ [name]: value, stack: 'x' })).appJson?.stack).toBe('x');
    }),
    { seed: 1, numRuns: 200 },
  );
});

test('a singleton with an invalid size and quantity stays a singleton', () => {
  const { appJson } = readAppJson('{"formation":{"clock":{"singleton":true,"quantity":2,"size":"huge"}}}');
  expect(appJson?.setup.formation).toEqual({ clock: { quantity: 1, size: null, singleton: true } });
});
