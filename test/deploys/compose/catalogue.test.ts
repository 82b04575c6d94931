import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test, vi } from 'vitest';
import {
  AS_INSTALLED,
  entryNames,
  planEntry,
  readEntry,
} from '../../../cli/lib/deploys/catalogue/entries.ts';
import { answerQuestions } from '../../../cli/lib/deploys/catalogue/questions.ts';
import { shapeOf } from './stand-ins.ts';

test.each(entryNames())('the entry %s fits its images, and finds its secrets again', (name) => {
  const { caches } = readEntry(name);
  const first = planEntry(readEntry(name), { ...AS_INSTALLED, volumes: caches });
  expect(first.notes.filter(({ at }) => !/network_mode$|devices/.test(at))).toEqual([]);
  expect(first.wishes.filter(({ equalsRoot }) => equalsRoot)).toEqual([]);
  for (const service of first.services) {
    const shape = shapeOf(service);
    // Valkey's image declares no volume, but the Compose file of Paperless gives it one.
    const data = service.app === 'paperless-ngx-cache' ? ['/data'] : shape?.data;
    expect(service.volumes.map(({ path }) => path)).toEqual(data);
    if (service.type === 'web') expect(service).toMatchObject({ app: name, settings: { port: shape?.port } });
  }
  const known = Object.fromEntries(first.services.flatMap(({ config }) => Object.entries(config)));
  expect(planEntry(readEntry(name), { ...AS_INSTALLED, known, volumes: caches })).toEqual(first);
});

test("Home Assistant's check waits until its user listens, on any port", async () => {
  const command = planEntry(readEntry('home-assistant'), AS_INSTALLED).services[0]?.check?.command;
  const passesFor = (uid: number | undefined): boolean =>
    spawnSync('sh', ['-c', String(command)], { env: { ...process.env, PUID: String(uid) } }).status === 0;
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  expect(passesFor(process.getuid?.())).toBe(true);
  expect(passesFor(4_000_000_123)).toBe(false);
});

test('keeps a private entry at home, and mounts the folder of the answer', () => {
  expect(
    planEntry(readEntry('jellyfin'), { ...AS_INSTALLED, answers: { media: 'films' } }).services,
  ).toMatchObject([
    { rules: { allow: 'home,dynos' }, published: [], privileges: [{ name: 'films', readonly: true }] },
  ]);
});

test.each([
  ['wg-easy', 'everyone'],
  ['qbittorrent', 'everyone'],
  ['syncthing', 'everyone'],
  ['pi-hole', 'home,dynos'],
  ['unifi', undefined],
])('the pages of %s are private, and its ports have allow=%s', (name, allow) => {
  const main = planEntry(readEntry(name), AS_INSTALLED).services.find(({ type }) => type === 'web');
  expect(main?.rules['allow']).toBe('home,dynos');
  expect(new Set(main?.published.map((port) => port.allow))).toEqual(new Set([allow]));
});

test.each([
  ['immich', { photos: '/mnt/old' }, ['/photos'], ['library', 'database']],
  ['immich', { library: '/mnt/new' }, ['/data'], ['database']],
  ['immich', {}, [], ['library', 'database']],
  ['nextcloud', { library: 'files' }, ['/var/www/html/data', '/var/www/html/data'], ['database', 'html']],
  ['nextcloud', {}, [], ['database', 'html']],
])(
  '%s with %j has only those folders, and keeps its other volumes',
  async (name, chosen, folders, volumes) => {
    const entry = readEntry(name);
    const answers = await answerQuestions(entry.asks, chosen, {}, null);
    const { services, stores } = planEntry(entry, { ...AS_INSTALLED, answers });
    const mounted = services.flatMap(({ privileges }) => privileges.filter((each) => each.kind === 'folder'));
    expect(mounted.map(({ path }) => path)).toEqual(folders);
    expect(stores.map((each) => each.name).sort()).toEqual(volumes.toSorted());
  },
);

test.each([true, false])(
  'an optional privilege leaves no open question if its consent is %s',
  (isAllowed) => {
    const plan = planEntry(readEntry('uptime-kuma'), { allows: () => isAllowed });
    expect(plan.wishes).toEqual(plan.granted);
    expect(plan.services[0]?.privileges).toEqual(isAllowed ? [{ kind: 'capability', name: 'NET_RAW' }] : []);
  },
);

test('prefers --set to earlier answers, and those to defaults', async () => {
  expect(
    await answerQuestions(readEntry('plex').asks, { media: '/b' }, { media: '/a', uid: '7' }, null),
  ).toEqual({ media: '/b', uid: '7', gid: '1000' });
});

test.each([
  ['minecraft', {}, {}, 'Missing eula and players'],
  ['minecraft', { eula: 'no' }, {}, 'expected yes'],
  ['jellyfin', { media: './films' }, {}, 'expected an absolute path'],
  ['jellyfin', { films: '/a' }, {}, 'Unknown setting'],
  ['zigbee2mqtt', {}, { adapter: '/dev/sda' }, 'expected a serial device'],
])('does not install %s with %j after %j', async (name, chosen, earlier, message) => {
  await expect(answerQuestions(readEntry(name).asks, chosen, earlier, null)).rejects.toThrow(message);
});

test.for(['Asia/Kolkata', 'Europe/Kyiv', 'America/Argentina/Buenos_Aires', 'Europe/Berlin'])(
  'a program in %s gets that name of its time zone',
  (timeZone) => {
    const found = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions();
    using _ = vi.spyOn(Intl.DateTimeFormat.prototype, 'resolvedOptions').mockReturnValue(found);
    const plan = planEntry(readEntry('paperless-ngx'), AS_INSTALLED);
    expect(JSON.stringify(plan)).toContain(`"PAPERLESS_TIME_ZONE":"${timeZone}"`);
  },
);

test.each([
  ['paperless-ngx', 'app', { config: { PAPERLESS_ALLAUTH_TRUSTED_CLIENT_IP_HEADER: 'X-Real-IP' } }],
  ['unifi', 'db', { config: { GLIBC_TUNABLES: 'glibc.pthread.rseq=1' } }],
  ['n8n', 'app', { source: { image: expect.stringMatching(/^(docker\.io\/)?n8nio\/n8n:/) } }],
  ['home-assistant', 'app', { ports: [8123] }],
])('%s has the value that its upstream needs for %s', (name, service, value) => {
  const { services } = planEntry(readEntry(name), AS_INSTALLED);
  expect(services.find((each) => each.service === service)).toMatchObject(value);
});
