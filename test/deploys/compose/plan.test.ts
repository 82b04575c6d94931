import { expect, test } from 'vitest';
import { readEntry } from '../../../cli/lib/deploys/catalogue/entries.ts';
import { parseDotenv } from '../../../cli/lib/deploys/compose/file/dotenv.ts';
import { interpolate, type Scope } from '../../../cli/lib/deploys/compose/file/interpolate.ts';
import { APP_NAME_PATTERN } from '../../../src/ids.ts';
import { plan } from './plan.ts';

const one = (keys: string): string => `services: { web: { image: nginx, ${keys} } }\n`;
const scope = (): Scope => ({
  variables: new Map(Object.entries({ SET: 'x', EMPTY: '' })),
  unset: new Set(),
});

test.each([
  ['$SET ${SET}y $$SET $1 $', 'x xy $SET $1 $'],
  ['${EMPTY:-a}|${EMPTY-a}|${NONE-a}', 'a||a'],
  ['${EMPTY:+a}|${EMPTY+a}|${NONE+a}', '|a|'],
  ['${NONE:-${NONE:-$SET}}|${SET:-${NONE:?unused}}|${NONE:-{}}', 'x|x|{}'],
])('interpolates %s', (text, expected) => {
  expect(interpolate(text, scope(), 'here')).toBe(expected);
});

test("reads env files by Compose's rules", () => {
  const text = `# note\r\nexport A=$SET#1 # note\nB='$SET' # note\nC="\\$SET\\n\${A}\nend"\nD: 1\nSET\nNONE\nF=#abc\nG= #Tr0ub4dor # note\nh.i=1\nE=`;
  expect(Object.fromEntries(parseDotenv(text, '.env', scope()))).toEqual({
    A: 'x#1',
    B: '$SET',
    C: '$SET\nx#1\nend',
    D: '1',
    SET: 'x',
    E: '',
    F: '#abc',
    G: '#Tr0ub4dor',
    'h.i': '1',
  });
});

test('prefers the shell to .env, and environment to env_file', async () => {
  const { services } = await plan(
    one(
      'env_file: [a.env, { path: none, required: false }], environment: { A: 1.10, SHELL_VAR: , DOT: $DOT, NONE: , Q: "null" }',
    ),
    { '.env': 'SHELL_VAR=file\nDOT=dot', 'a.env': 'A=0\nB=2' },
  );
  expect(services[0]?.config).toEqual({ A: '1.10', B: '2', SHELL_VAR: 'shell', DOT: 'dot', Q: 'null' });
});

test('merges anchors, extends, includes and the override file', async () => {
  const { services } = await plan(
    `include: [sub/more.yaml]\nx-base: &base { user: app, command: a b }\n${one('<<: *base, extends: { file: sub/base.yaml, service: base }, ports: [81], volumes: [/data]')}`,
    {
      'sub/base.yaml': 'services: { base: { env_file: base.env, environment: [A=1, B=1], working_dir: /w } }',
      'sub/base.env': 'C=3',
      'sub/more.yaml': 'services: { more: { image: $MORE } }',
      'sub/.env': 'MORE=redis',
      'compose.override.yaml': one(
        'environment: { B: 2 }, command: c "d e", ports: !override [80], working_dir: !reset null, volumes: ["./sub:/data/"]',
      ),
    },
  );
  expect(services).toMatchObject([
    { app: 'myshop-more', source: { image: 'redis:latest' } },
    {
      config: { A: '1', B: '2', C: '3' },
      command: ['c', 'd e'],
      ports: [80],
      mayBeRoot: false,
      volumes: [{ name: 'dir-sub' }],
    },
  ]);
  expect(services[1]?.settings).toEqual({ user: 'app', port: 80, boot_timeout: 600, sized: false });
});

test.each([
  [
    String.raw`sh -c "echo \$$A\n" 'a\.b' a\ b x$$'y' ""`,
    ['sh', '-c', 'echo $A\n', 'a\\.b', 'a b', 'x$y', ''],
  ],
  ['run $$(id -u) `a b`', ['run', '$(id -u)', '`a b`']],
  ['npm install && npm start', ['npm', 'install']],
  ['app "a;b" 2> /log', ['app', 'a;b']],
])('splits the command %s as Compose does', async (command, words) => {
  const { services, notes } = await plan(one(`command: ${JSON.stringify(command)}`));
  expect(services[0]?.command).toEqual(words);
  expect(notes).toHaveLength(/&&|2>/.test(command) ? 1 : 0);
});

test('expands environment and earlier files in an env file', async () => {
  const { services } = await plan(one('env_file: [a.env, b.env], environment: { HOST: db }'), {
    'a.env': 'A=1\nC=1',
    'b.env': 'A=2\nB="$A$C${HOST}\\0101\\b"',
  });
  expect(services[0]?.config).toEqual({ A: '2', B: '21dbA\b', C: '1', HOST: 'db' });
});

test('takes its env files from COMPOSE_ENV_FILES, or none', async () => {
  const userWith = async (env: Record<string, string>): Promise<unknown> =>
    (await plan(one('user: "${U:-none}"'), { '.env': 'U=dot', 'b.env': 'U=b' }, { env })).services[0]
      ?.settings.user;
  expect(await userWith({ COMPOSE_ENV_FILES: 'b.env' })).toBe('b');
  expect(await userWith({ COMPOSE_DISABLE_ENV_FILE: 'true' })).toBe('none');
});

test('an included file keeps its folder and variables, and can be extended and overridden', async () => {
  const { services } = await plan(
    'include: [sub/c.yaml]\nservices: { a: { user: bob }, b: { extends: a } }',
    {
      'sub/c.yaml':
        'services: { a: { build: { args: [A] }, environment: [A], env_file: e, secrets: [s] } }\nsecrets: { s: { environment: A } }',
      'sub/.env': 'A=1',
      'sub/e': 'B=$A',
      'sub/Dockerfile': 'FROM sub',
    },
  );
  const included = {
    source: { dockerfile: 'FROM sub', args: { A: '1' } },
    config: { A: '1', B: '1' },
    files: { '/run/secrets/s': { content: btoa('1') } },
  };
  expect(services).toMatchObject([{ ...included, settings: { user: 'bob' } }, { service: 'b' }]);
});

test('an override resets through anchors, and an empty key keeps the earlier value', async () => {
  const { services } = await plan(one('ports: [80], expose: [81], user: bob, environment: { A: 1 }'), {
    'compose.override.yaml': `x-a: &a { ports: !reset [] }\nx-b: &b !override [82]\n${one('<<: *a, expose: *b, user: , environment: [A]')}`,
  });
  expect(services).toMatchObject([{ type: 'worker', ports: [82], settings: { user: 'bob' } }]);
  expect(services[0]?.config).toEqual({});
});

test("accepts the YAML that only Compose's parser allows", async () => {
  const lines = ['image: "x"#note', 'entrypoint: [', '"a",', '"b"', ']', 'command: "', 'c', '', 'd', '"'];
  const { services } = await plan(`services:\n  a:\n${lines.map((line) => `    ${line}\n`).join('')}`);
  expect(services).toMatchObject([{ settings: { entrypoint: ['a', 'b'] }, command: ['c', 'd'] }]);
});

test('reads rarer spellings of values', async () => {
  const keys =
    'profiles: ["", x], stop_signal: "3", mem_limit: -1, healthcheck: { test: ok, interval: 1d }, volumes: ["./d:data:z", "/e:ro"], configs: [{ source: c, mode: "440" }, { source: f, mode: 0400 }]';
  const { services } = await plan(`${one(keys)}configs: { c: { content: a }, f: { file: f } }`, { f: '' });
  expect(services[0]).toMatchObject({
    settings: { stop_signal: 'SIGQUIT' },
    size: null,
    check: { interval: 86_400 },
    volumes: [{ path: '/data' }, { path: '/e', isReadOnly: true }],
    files: { '/c': { mode: 0o440 }, '/f': { mode: 0o644 } },
  });
});

test('does not let a service bypass the VPN whose network it asks for', async () => {
  expect((await plan(one('network_mode: "service:vpn"'))).notes).toMatchObject([{ blocks: true }]);
  expect((await plan(one('network_mode: bridge'))).notes).toEqual([]);
});

test('reads a file that PowerShell wrote', async () => {
  expect(
    (await plan(Buffer.from('\uFEFFname: ps\r\nservices:\r\n  a:\r\n    image: b\r\n', 'utf16le')))
      .services[0]?.app,
  ).toBe('ps-a');
});

test.each([
  ['ports: [22:22, "3001:3000"]', 3000],
  ['ports: [9000, "8080:80", 443]', 80],
  ['ports: [80, { target: 81, app_protocol: http }]', 81],
  ['ports: [5432, 8080/udp], expose: [80]', undefined],
  ['ports: ["127.0.0.1:80:80", "[::1]::8080"]', 80],
  ['ports: [80], x-kith: { http_port: false }', undefined],
])('chooses the HTTP port for %s', async (keys, port) => {
  expect((await plan(one(keys))).services[0]?.settings.port).toBe(port);
});

test.each([
  ['ports: [53/udp]', ['worker 53:53/udp']],
  ['ports: [80, "2222:22"]', ['web 2222:22']],
  ['ports: ["5000-5999:6000-6999"]', ['worker 5000-5999:6000-6999']],
  ['ports: ["127.0.0.1:53:53/udp", "127.0.0.1:22:22"], expose: [54/udp]', []],
])('names the commands that publish %s', async (keys, expected) => {
  const { notes } = await plan(one(`${keys}, x-kith: { app: box }`));
  expect(notes.flatMap(({ text }) => /`kith ports:publish (.*) -a box`/.exec(text)?.[1] ?? [])).toEqual(
    expected,
  );
});

test("Nextcloud's note on large uploads names the installed app", () => {
  expect(readEntry('nextcloud', 'files').notes.join()).toMatch(/`kith routing:set timeout=.* -a files`/);
});

test('translates limits, checks, devices and mounted files', async () => {
  const keys =
    'deploy: { replicas: 2, resources: { limits: { memory: 0.75G } } }, entrypoint: run, devices: [/dev/dri], healthcheck: { test: [CMD, ok], interval: 1m30s }, configs: [{ source: c, mode: 0440 }]';
  expect((await plan(`${one(keys)}configs: { c: { content: abc } }`)).services[0]).toMatchObject({
    quantity: 2,
    size: 'Basic',
    settings: { memory_mib: 768 },
    command: [],
    devices: ['/dev/dri'],
    check: { command: ['ok'], interval: 90 },
    files: { '/c': { content: btoa('abc'), mode: 0o440 } },
  });
});

test('reports every key that it does not use, at any depth', async () => {
  const keys =
    'imag: a, x-mine: 1, x-kith: { typo: 1 }, deploy: { resources: { limits: { cpus: 1 } } }, ports: [{ target: 80, mode: other }], volumes: ["/:/host", "/var/run/docker.sock:/s"]';
  const { notes, services } = await plan(one(keys));
  expect(services[0]?.volumes).toEqual([]);
  expect(notes.map(({ at }) => at.replace('services.web.', ''))).toEqual([
    'volumes[0]',
    'volumes[1]',
    'imag',
    'x-kith.typo',
    'ports[0].mode',
  ]);
});

test('selects services by profile and name, and opens the ports that others mention', async () => {
  const compose =
    'services: { a: { image: a, links: ["b:cache"], command: "cache:7000" }, b: { image: b }, c: { image: c, profiles: [debug] } }';
  const b = { service: 'b', names: ['b', 'cache'], ports: [7000] };
  expect((await plan(compose)).services).toMatchObject([b, { service: 'a' }]);
  expect((await plan(compose, {}, { services: ['b'] })).services).toMatchObject([b]);
  expect((await plan(compose, {}, { profiles: ['debug'] })).services).toHaveLength(3);
});

test('makes valid, distinct app names from long ones', async () => {
  const { services } = await plan(`name: 2${'x'.repeat(40)}\nservices: { a: { image: a }, b: { image: b } }`);
  for (const { app } of services) expect(app).toMatch(APP_NAME_PATTERN);
});

test.each([
  ['', 'has no services'],
  ['services:\n\ta: 1', 'line 2'],
  ['services:\n  a:\n    image: "x\n    user: a\n', 'line 3'],
  ['services: { a: {} }', 'neither "image" nor "build"'],
  [one('depends_on: [web]'), 'web -> web'],
  [one('depends_on: [db]'), 'no service "db", which web depends on'],
  [one('extends: web'), 'cycle'],
  ['include: [compose.yaml]', 'cycle'],
  [one('ports: [70000]'), 'services.web.ports[0]'],
  [one('user: "${WHO:?choose one}"'), 'requires the variable WHO: choose one'],
  [one('volumes: ["data:/data"]'), '"data" is not declared'],
  [one('working_dir: here'), 'must be an absolute path'],
])('rejects %j', async (compose, message) => {
  await expect(plan(compose)).rejects.toThrow(message);
});

test('points out a service that looks like a task', async () => {
  const { services, notes } = await plan('services: { a: { image: a, restart: always }, b: { image: b } }');
  expect(services).toMatchObject([{ mayEnd: false }, { mayEnd: true }]);
  expect(notes).toMatchObject([{ at: 'services.b.restart' }]);
});

test('names the unset variables behind an invalid value', async () => {
  await expect(plan('services: { a: { image: "x:$TAG" } }')).rejects.toMatchObject({
    message: expect.stringContaining('services.a.image'),
    hint: expect.stringContaining('not set: TAG'),
  });
});

test('marks the paths under tmpfs as disposable, unless Kith ignores them anyway', async () => {
  const { services } = await plan(one('tmpfs: [/tmp, /run, "/data:size=1m", /srv/x/]'));
  expect(services[0]?.config).toEqual({ KITH_DISPOSABLE: '/data,/srv/x' });
  expect((await plan(one('tmpfs: /tmp'))).services[0]?.config).toEqual({});
});

test.for([
  ['traefik.http.routers.a.middlewares=authelia@docker', ['basic-auth:locked']],
  [
    'traefik.http.routers.a.middlewares=m, traefik.http.middlewares.m.ipallowlist.sourcerange=10.0.0.1',
    ['allow'],
  ],
  ['caddy.basic_auth.ada=HASH', ['basic-auth:locked']],
  ['traefik.http.middlewares.sso.forwardauth.address=x', []],
  ['traefik.http.routers.a.middlewares=chain-no-auth@file', []],
  ['traefik.http.routers.a.middlewares=lan-only@file', ['allow']],
  ['traefik.http.routers.a.middlewares=espresso-headers@file', []],
  [
    'traefik.http.routers.a.middlewares=m, traefik.http.middlewares.m.plugin.traefik-oidc-auth.secret=x',
    ['basic-auth:locked'],
  ],
] as const)('closes a new app only if its labels guard it: %s', async ([labels, rules]) => {
  const { services } = await plan(one(`ports: ["8080:80"], labels: [${labels}]`));
  expect(Object.keys(services[0]?.firstRules ?? {})).toEqual(rules);
});

test("follows a proxy's chains of middlewares, also to those that another service defines", async () => {
  const { services } = await plan(`services:
  web: { image: nginx, ports: ["8080:80"], labels: [traefik.http.routers.a.middlewares=secured@docker] }
  proxy:
    image: nginx
    ports: ["8081:80"]
    labels:
      traefik.http.middlewares.secured.chain.middlewares: secured, family, office
      traefik.http.middlewares.family.basicAuth.users: ada:HASH
      traefik.http.middlewares.office.ipAllowList.sourceRange: 10.0.0.1
`);
  const rules = services.map(({ service, firstRules = {} }) => [service, Object.keys(firstRules)]);
  expect(Object.fromEntries(rules)).toEqual({ web: ['basic-auth:locked', 'allow'], proxy: [] });
});
