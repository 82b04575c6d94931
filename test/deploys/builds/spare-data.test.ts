import { expect, test } from 'vitest';
import { mustSpareData } from '../../../agent/lib/spare-data.ts';
import { bareApp } from '../../helpers/bare-app.ts';

const ROWS = { 'public.orders': 500, 'public.notes': 0 };

test.for([
  ['is skipped for a database with rows', { counts: ROWS }, 'already has data'],
  ['is skipped for a database that does not answer', { counts: null }, 'cannot tell'],
  ['is skipped during a restore', { addon: { state: 'provisioning', from: 'old' } }, 'is being restored'],
  ['runs for empty tables', { counts: { 'public.orders': 0 } }, null],
  ['runs for a database that is being created', { counts: null, addon: { state: 'provisioning' } }, null],
  [
    "runs beside another provider's add-on",
    { counts: null, addon: { service: 'other' }, vars: { DATABASE_URL: '', MAIL_URL: 'smtp://a.example' } },
    null,
  ],
  ["is skipped for another provider's database", { addon: { service: 'other' } }, 'at DATABASE_URL'],
  ['is skipped for an outside URL', { vars: { STORE: 'mongodb+srv://db.example' } }, 'at STORE'],
  ['is skipped for an outside host', { vars: { DB_HOST: 'db.example' } }, 'at DB_HOST'],
  ['runs in a setup', { counts: ROWS, app: { setup: { settled: null } } }, null],
] as const)('the postdeploy script %s', async ([, change, reason]) => {
  const given = { counts: {}, addon: {}, app: {}, vars: {}, ...change };
  const vars = Object.entries({ DATABASE_URL: 'postgres://own', ...given.vars });
  const addon = {
    name: 'db',
    service: 'kith-postgresql',
    state: 'provisioned',
    from: null,
    prefix: 'DATABASE',
    config: new Map([['DATABASE_URL', 'sealed']]),
    ...given.addon,
  };
  const app = bareApp({
    name: 'shop',
    addons: new Map([['id', addon]]),
    attachments: new Map([['attachment', { addon: 'id', name: 'DATABASE' }]]),
    config: new Map(vars.map(([key, value]) => [key, { value: Buffer.from(value) }])),
    ...given.app,
  } as never);
  const addons = {
    settingsOf: (service: string) => (service === 'other' ? null : {}),
    count: async () => given.counts ?? Promise.reject(new Error('timeout')),
  };
  const lines: string[] = [];
  const job = { app, print: (line: string) => void lines.push(line), signal: new AbortController().signal };
  const view = { apps: new Map([[app.id, app]]) };
  const localPeer = {
    view: () => view as never,
    open: (_app: string, _key: string, value: Uint8Array) => Buffer.from(value).toString(),
  };
  const slug = { setup: { formation: {}, postdeploy: 'bin/seed' } };
  expect(await mustSpareData({ addons, localPeer }, { ...job, slug })).toBe(reason !== null);
  const expected = reason === null ? [] : [reason, 'kith run -a shop bin/seed'];
  expect(lines).toEqual(expected.map((text) => expect.stringContaining(text)));
});
