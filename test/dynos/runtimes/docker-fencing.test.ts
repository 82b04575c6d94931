import type { ContainerCreateOptions } from 'dockerode';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { DynoMaker } from '../../../agent/dynos/runtimes/docker/dyno-maker.ts';
import { LABEL } from '../../../agent/dynos/runtimes/docker/labels.ts';
import { NetworkHolders } from '../../../agent/dynos/runtimes/docker/networks/network-holders.ts';
import { DYNO_UID } from '../../../src/dynos/containers/users.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Removals } from '../../../agent/dynos/runtimes/docker/removals.ts';
import { dynoSpec } from './dyno-spec.ts';
import { testChores } from '../../helpers/chores.ts';

const SETTINGS = { isPulled: true, mayBeRoot: false, user: '5:5', files: [] };
const SIDECAR = { container: SETTINGS, lender: {} };

/** Makes a leased dyno in an Engine that only records its requests. */
async function make(more: object, untilArmed = async () => {}) {
  const [requests, steps]: [ContainerCreateOptions[], string[]] = [[], []];
  const getContainer = (id: string) => ({
    id,
    start: async () => steps.push(`start ${id}`),
    remove: async () => steps.push(`remove ${id}`),
    inspect: async () => ({ NetworkSettings: { Networks: {} } }),
    getArchive: async () => null,
  });
  const rules = {
    enter: async () => null,
    leave: () => {},
    forget: () => {},
    nameServersFor: () => undefined,
  };
  const parts = {
    engine: {
      modem: {},
      info: async () => ({}),
      getImage: () => ({ inspect: async () => ({ Config: { Labels: { [LABEL.lends]: 'yes' } } }) }),
      getContainer,
      createContainer: async (request: ContainerCreateOptions) =>
        getContainer(requests.push(request) === 1 ? 'guard' : 'dyno'),
    },
    files: {
      write: async () => '/launch',
      writeMounted: async () => [],
      remove: async () => {},
      async writeId(_dyno: string, id: string) {
        steps.push(`write id "${id}"`);
        return '/id';
      },
    },
    peer: 'peer',
    chores: testChores(),
    network: { name: 'kith' },
    groups: rules,
    hostAccess: rules,
    isolation: { disk: { diskMiB: null } },
    toolbox: { name: 'toolbox', mend: async () => false },
    log: pino({ level: 'silent' }),
  };
  const slug = { id: 'slug', format: 'container' in more ? 'image' : 'slug' } as never;
  const lending = 'lender' in more ? { container: 'vpn', hostname: 'vpn', hostsFile: '/hosts' } : null;
  const maker = new DynoMaker({
    parts: { ...parts, removals: new Removals(parts as never) },
    images: { prepared: async () => 'image', withFolders: async () => 'image' },
    networkHolders: new NetworkHolders(parts as never),
    sidecars: { lendingFor: async () => lending, untilArmed },
  } as never);
  await maker
    .make(dynoSpec(slug, 'serve', { leaseFile: '/lease', ...more }))
    .catch((error: Error) => steps.push(error.message));
  const [guard, dyno] = requests.map(({ HostConfig }) => HostConfig);
  return { guard, dyno, request: requests[1], steps, mounted: guard?.Mounts?.map(({ Source }) => Source) };
}

test("a leased dyno of a slug lives in its guard's pid namespace", async () => {
  expect(await make({})).toMatchObject({
    steps: ['start guard'],
    mounted: ['/lease'],
    dyno: { PidMode: 'container:guard' },
  });
});

test.for<[string, object]>([
  ['runs an image', { container: SETTINGS }],
  ['has a hostname', { container: { ...SETTINGS, hostname: 'db' } }],
  ['is its own init', { container: { ...SETTINGS, hasInit: false } }],
  ['is a sidecar', SIDECAR],
  [
    "sees the host's processes",
    { container: { ...SETTINGS, privileges: [{ kind: 'host_namespace', name: 'pid' }] } },
  ],
])('the guard of a dyno that %s can kill it from the host', async ([, more]) => {
  expect(await make(more)).toMatchObject({
    steps: ['write id ""', 'start guard', 'write id "dyno"'],
    mounted: ['/lease', '/id'],
    guard: { PidMode: 'host', CapAdd: expect.arrayContaining(['KILL']) },
  });
});

test('AppArmor does not keep a guard from killing a privileged dyno', async () => {
  const { guard } = await make({
    container: { ...SETTINGS, hasInit: false, privileges: [{ kind: 'privileged' }] },
  });
  expect(guard?.SecurityOpt).toContain('apparmor=unconfined');
});

test('a sidecar is created only once its guard is armed', async () => {
  const { dyno, steps } = await make(SIDECAR, () => Promise.reject(new Error('Not armed')));
  expect([dyno, ...steps.slice(-2)]).toEqual([undefined, 'remove guard', 'Not armed']);
});

test.for<[string, object, string[] | undefined]>([
  ['a slug', {}, undefined],
  [
    'an image that asks for root',
    { container: { ...SETTINGS, user: '0', privileges: [] } },
    ['NET_BIND_SERVICE'],
  ],
])('a dyno of %s has no privileges, and cannot gain any', async ([, more, capabilities]) => {
  const { request, dyno, guard } = await make(more);
  const confined = { CapDrop: ['ALL'], SecurityOpt: ['no-new-privileges'] };
  expect([dyno, guard]).toMatchObject([
    { ...confined, NetworkMode: 'container:guard' },
    { ...confined, NetworkMode: 'kith' },
  ]);
  expect([request?.User, dyno?.CapAdd, dyno?.Privileged ?? false]).toEqual([
    `${DYNO_UID}:${DYNO_UID}`,
    capabilities,
    false,
  ]);
});

test('root in a container can neither forge packets nor create devices', async () => {
  const { dyno } = await make({ container: { ...SETTINGS, user: '0', mayBeRoot: true } });
  expect(dyno?.CapAdd).toContain('CHOWN');
  for (const name of ['NET_RAW', 'NET_ADMIN', 'MKNOD', 'SYS_ADMIN']) expect(dyno?.CapAdd).not.toContain(name);
});

test('a dyno cannot write to a volume that is shared as read-only', async () => {
  await using volume = await tempDir();
  const volumes = [{ source: volume.path, path: '/data', isReadOnly: true }];
  expect((await make({ container: SETTINGS, volumes })).dyno?.Mounts).toMatchObject([
    { Target: '/data', ReadOnly: true },
  ]);
});

test("the Engine does not learn a slug's config vars", async () => {
  const { request } = await make({ env: { TOKEN: 'secret' } });
  expect(JSON.stringify(request)).not.toContain('secret');
});

test("an image cannot give its container Kith's labels", async () => {
  expect((await make({ container: SETTINGS })).request?.Labels?.[LABEL.lends]).toBe('');
});

test('an offline dyno joins no network', async () => {
  expect((await make({ container: { ...SETTINGS, isOffline: true } })).guard?.NetworkMode).toBe('none');
});
