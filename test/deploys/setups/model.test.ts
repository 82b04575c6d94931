import { expect, test, vi } from 'vitest';
import { readAppJson } from '../../../src/deploys/builds/app-json.ts';
import { herokuFields } from '../../../src/deploys/setups/app-json-fields.ts';
import { applyChanges } from '../../../src/deploys/setups/apply-changes.ts';
import { forPreview } from '../../../src/deploys/setups/for-preview.ts';
import { readKithFields, type KithFields } from '../../../src/deploys/setups/kith-fields.ts';
import { partsOf } from '../../../src/deploys/setups/parts.ts';
import { compareParts } from '../../../src/deploys/setups/plan-setup.ts';
import type { Change, Target } from '../../../src/deploys/setups/setup-types.ts';
import { strayKeys } from '../../../src/deploys/setups/stray-keys.ts';
import { secretFinder, withoutSecrets } from '../../../src/deploys/setups/without-secrets.ts';
import { PlatformError } from '../../../src/errors.ts';

function parsed(value: object): KithFields {
  const { kith, errors } = readKithFields(value);
  expect(errors).toEqual([]);
  return kith;
}

function compared(wanted: object, present: object) {
  const plan = compareParts(partsOf({ kith: parsed(wanted) }), partsOf({ kith: parsed(present) }));
  return { ...plan, titles: plan.changes.map(({ title }) => title) };
}

test.each([
  [{ domians: [] }, '"kith": unknown key "domians". Did you mean "domains"?'],
  [{ ports: {} }, 'Did you mean "internal_ports"?'],
  [
    { volumes: { data: { mout: 'web:/a' } } },
    '"kith.volumes.data": unknown key "mout". Did you mean "mount"?',
  ],
  [{ routing: { alow: 'home' } }, 'Did you mean "allow"?'],
  [{ routing: { allow: 'nowhere' } }, 'Invalid network "nowhere"'],
  [{ routing: { allow: null } }, 'allow needs a value'],
  [{ volumes: { data: '/app/data' } }, 'must be TYPE:/PATH'],
  [{ backups: [{ to: 'attic' }] }, 'either "volume" or "database"'],
  [{ containers: { web: { privileges: ['network=vpn'] } } }, 'network=APP:TYPE'],
  [{ containers: { web: { privileges: ['admin=true'] } } }, 'one of cap_add'],
])('rejects %j', (value, message) => {
  expect(readKithFields(value).errors.join()).toContain(message);
});

test.each([
  { routing: { 'basic-auth:ada': 'hunter22' } },
  { drains: ['https://u:hunter22@logs.example.com'] },
  { backups: [{ volume: 'data', to: 'https://u:hunter22@s3.example.com/b' }] },
])('refuses the secret in %j without repeating it', (value) => {
  const { errors } = readKithFields(value);
  expect(errors).toHaveLength(1);
  expect(errors.join()).not.toContain('hunter22');
});

test.each([
  ['{"Kith": {}}', ['unknown key "Kith". Did you mean "kith"?'], 0],
  [
    '{"kith": {"routing": {"allow": "home"}, "routing": {}}}',
    ['"kith.routing": appears twice. Merge the two'],
    0,
  ],
  ['{"kith": {}, "kith": {}}', ['"kith": appears twice. Merge the two'], 0],
  ['{"routing": {"allow": "home"}, "image": "heroku/php", "name": "a", "name": "b"}', [], 1],
  ['{"kith": {"jobs": [{"command": "{\\"a\\":"}, {"command": "}"}] /* "jobs": */ }}', [], 0],
])('finds the keys of %s that would be lost', (text, errors, warnings) => {
  expect(strayKeys(text)).toMatchObject({ errors, warnings: { length: warnings } });
});

test('a push reads the rest of a file whose key kith is invalid', () => {
  const read = readAppJson('{"kith": 7, "cron": [{"schedule": "@daily", "command": "true"}]}');
  expect(read).toMatchObject({ errors: [], appJson: { jobs: [{ command: 'true' }] } });
});

test('other spellings of the same set-up need no change', () => {
  const wanted = {
    image: 'nginx',
    domains: ['WWW.example.com'],
    https: false,
    hsts: '300s',
    routing: { allow: ['home', '10.0.0.0/8'], timeout: 300, 'header:X-Frame-Options': 'DENY' },
    volumes: { data: 'web:/data' },
    published_ports: [{ type: 'web', port: 53 }],
    containers: { web: { root: false, privileges: ['cap-add=net_admin'] } },
    jobs: [{ schedule: '@daily', command: ' true', time_zone: 'UTC', size: 'basic' }],
  };
  const present = {
    image: { name: 'nginx:latest', types: { web: null } },
    domains: ['www.example.com'],
    hsts: { time: '5m', preload: false },
    routing: { allow: 'home,10.0.0.0/8', timeout: '5m', 'header:x-frame-options': 'DENY' },
    volumes: { data: { mount: 'web:/data' } },
    published_ports: [{ type: 'web', port: '53/tcp', allow: 'app' }],
    containers: { web: { privileges: ['cap_add=NET_ADMIN'] } },
    jobs: [{ schedule: '@daily', command: 'true' }],
  };
  expect(compared(wanted, present)).toMatchObject({ titles: [], kept: [], warnings: [] });
});

test('the rules that keep visitors out come before domains, ports and exemptions', () => {
  const routing = { exempt: '/a', 'port:81': 'http', 'allow:81': 'home', 'basic-auth:ada': null };
  const { changes } = compared({ domains: ['a.example.com'], routing }, {});
  expect(changes.map(({ key }) => key).slice(0, 3)).toEqual([
    'rule:allow:81',
    'rule:basic-auth:ada',
    'domain:a.example.com',
  ]);
  expect(changes.slice(0, 2)).toMatchObject([{ isVital: true }, { isVital: true }]);
});

test('what the file lacks is listed and stays', () => {
  const present = {
    routing: { deny: '10.0.0.1,10.0.0.2' },
    volumes: { old: {} },
    containers: { web: { port: 80, pids: 9 } },
  };
  expect(
    compared({ routing: { deny: '10.0.0.1' }, containers: { web: { port: 80 } } }, present),
  ).toMatchObject({
    titles: [],
    kept: ['routing rule deny: 10.0.0.2', 'container settings of web: pids', 'volume old'],
  });
});

test('a shared volume is never unmounted for another, or for a change of its rights', async () => {
  const share = (volume: string, read_only = false) => ({ shares: [{ volume, mount: 'web:/a', read_only }] });
  expect(compared(share('new/data'), share('old/data'))).toMatchObject({
    titles: [],
    warnings: [expect.stringContaining('kith volumes:unshare web:/a')],
  });
  const mounted = [{ id: '1', app: { name: 'shop' }, type: 'web', path: '/a' }];
  const api = { get: async () => mounted, post: vi.fn(), delete: vi.fn() };
  const [change] = compared(share('old/data'), share('old/data', true)).changes;
  await change?.apply({ api, app: 'shop' } as unknown as Target);
  expect([api.post.mock.calls.length, api.delete.mock.calls.length]).toEqual([1, 0]);
});

test('everything that reaches beyond the app needs consent', () => {
  const { changes } = compared(
    {
      routing: { 'forward-auth': 'sso/check', 'path:/api': 'other' },
      published_ports: [{ type: 'web', port: 53 }],
      names: { group: 'shop' },
      shares: [{ volume: 'other/data', mount: 'web:/a' }],
      backups: [{ volume: 'data', to: 'attic' }],
      containers: { web: { root: true, privileges: ['folder=films:/a', 'network=host', 'pid=host'] } },
      pins: { web: { peer: 'ash', devices: ['/dev/sda'] } },
    },
    {},
  );
  expect(changes).toHaveLength(11);
  expect(changes.filter(({ consent }) => consent === null)).toEqual([]);
});

test('a vital change that fails or lacks consent stops the run, and others are skipped', async () => {
  const ran: string[] = [];
  const change = (title: string, more: Partial<Change> = {}): Change => ({
    key: title,
    title,
    stage: 'before',
    isVital: false,
    consent: null,
    apply: async () => (ran.push(title), []),
    ...more,
  });
  const apply = () => Promise.reject(new PlatformError('forbidden', 'No'));
  const run = (...changes: Change[]) => applyChanges({} as Target, changes, { allow: [] });
  await expect(run(change('a'), change('b', { isVital: true, consent: 'apps' }))).rejects.toThrow('consent');
  await expect(run(change('c', { isVital: true, apply }), change('d'))).rejects.toThrow('No');
  const { refused } = await run(change('e', { apply }), change('f', { consent: 'ports' }), change('g'));
  expect(refused).toHaveLength(2);
  expect(ran).toEqual(['g']);
});

test('a preview keeps the login and allow that it inherits, and is locked if it inherits none', () => {
  const kith = parsed({
    routing: { 'forward-auth': 'https://yes.example.com', exempt: '/a', allow: '0.0.0.0/0' },
  });
  expect(forPreview(kith, ['login', 'allow']).routing).toEqual({});
  expect(forPreview(kith, []).routing).toEqual({ 'basic-auth:locked': null, allow: '0.0.0.0/0' });
});

test.each([
  ['backup --to opensesame', true],
  ['psql postgres://app:dbword9@db/x', true],
  ['echo dbword9', true],
  ['curl https://example.com/cron?key=abc', true],
  ['curl -H "Authorization: Bearer abc" localhost', true],
  [['redis-server', '--requirepass', 'abc'], true],
  [{ headers: { Authorization: 'Basic abc' } }, true],
  ['curl -H "Authorization: Bearer $API_TOKEN" "https://example.com/?key=$KEY"', false],
  ['rake production --password-file /run/pass', false],
  ['mysqldump -uroot -pHunter22 shop', true],
  ['mysqldump -uroot -p"$DB_PASSWORD" --port 1 shop', false],
  ['MYSQL_PWD=Hunter22 mysqldump', true],
  ['curl -u ada:Hunter22 example.com', true],
  ['curl -H "X-Api-Key: Hunter22" example.com', true],
  ['redis-cli -a Hunter22 ping', true],
  ['curl -d done https://hooks.example.com/services/T000/B000/XyZ123abcDEF456ghiJKL789', true],
  ['curl https://ping.example.com/5f3a1c2e-1111-2222-3333-444455556666', true],
  ['curl https://example.com/reports/2027/the-long-name-of-a-page/internationalization', false],
  ['git pull https://ghp_abcdefghijklmnop@example.com/x', true],
  ['git pull https://ada@example.com/x', false],
  ['sshpass -p Hunter22 rsync a b', true],
  ['sshpass -p "$PASSWORD" rsync a b', false],
  ['sshpass -e ssh -p 22 attic', false],
  ['sync --api-key Hunter22', true],
  ['sort --key 2', false],
  ['curl -uada:Hunter22 example.com', true],
])('finds a secret in %j: %s', (value, expected) => {
  const config = { API_TOKEN: 'opensesame', MODE: 'production', DATABASE_URL: 'postgres://u:dbword9@h/d' };
  expect(secretFinder(config)(value)).toBe(expected);
});

test('a login with a secret becomes a locked one', () => {
  const kith = parsed({ routing: { 'forward-auth': 'https://sso.example.com/check?token=abc' } });
  expect(withoutSecrets(kith, secretFinder({})).kith).toEqual({ routing: { 'forward-auth': null } });
});

test("a description keeps the file's add-ons and defaults, and adds the others", () => {
  const addon = (plan: string, as: string) => ({ plan, as, options: {} });
  const setup = {
    env: ['A', 'B'].map((key) => ({ key, value: null, required: true })),
    addons: [addon('kith-postgresql:basic', 'DATABASE'), addon('kith-postgresql:basic', 'REPORTS')],
    buildpacks: [],
    stack: null,
    formation: {},
    kith: {},
  };
  expect(herokuFields(setup, { env: { A: 'one' }, addons: ['heroku-postgresql'] })).toMatchObject({
    env: { A: 'one', B: { required: true } },
    addons: ['heroku-postgresql', { plan: 'kith-postgresql:basic', as: 'REPORTS' }],
  });
});

test("a port keeps a limit that the file lacks, and takes the file's own", () => {
  const [open, limited] = [{}, { allow: 'home' }].map((more) => ({
    published_ports: [{ type: 'web', port: 53, ...more }],
  })) as [object, object];
  expect(compared(open, limited).titles).toEqual([]);
  expect(compared(limited, open).titles).toHaveLength(1);
});
