import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { deleteOrphanRules } from '../../../agent/dynos/runtimes/docker/firewall-check/orphan-rules.ts';
import { Housekeeping } from '../../../agent/dynos/runtimes/docker/housekeeping.ts';
import { SlugImages } from '../../../agent/dynos/runtimes/docker/images/slug-images.ts';
import { KnownDynos } from '../../../agent/dynos/runtimes/docker/known-dynos.ts';
import { LABEL, ownedBy } from '../../../agent/dynos/runtimes/docker/labels.ts';
import { LaunchFiles } from '../../../agent/dynos/runtimes/docker/launch-files.ts';
import { Sidecars } from '../../../agent/dynos/runtimes/docker/networks/sidecars.ts';
import { leaveEngine } from '../../../agent/dynos/runtimes/docker/own-containers.ts';
import { leftContainerFiles } from '../../../agent/dynos/runtimes/docker/own-files.ts';
import { Removals } from '../../../agent/dynos/runtimes/docker/removals.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { testChores } from '../../helpers/chores.ts';
import { eventually } from '../../helpers/eventually.ts';

const WEB = { [LABEL.dyno]: 'web', [LABEL.networkHolder]: 'guard' };
const CONTAINERS: { Id: string; State: string; Labels: Record<string, string> }[] = [
  { Id: 'web', State: 'running', Labels: { ...ownedBy('self', 'dyno'), ...WEB } },
  { Id: 'guard', State: 'running', Labels: { ...ownedBy('self', 'berth'), [LABEL.guard]: 'yes' } },
  { Id: 'unstarted', State: 'created', Labels: ownedBy('self', 'dyno') },
  { Id: 'foreign', State: 'created', Labels: ownedBy('another peer', 'dyno') },
];

/** Root would change this host's /run and firewall. Other users ask the Engine to change the firewall. */
const asOrdinaryUser = () => vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);

function setUp() {
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const removed: string[] = [];
  const rules = { restore: async () => {} };
  const parts = {
    engine: {
      listContainers: async ({ filters }: { filters?: { label: string[] } }) =>
        CONTAINERS.filter(({ Labels }) =>
          (filters?.label ?? []).every((wanted) => wanted === `${LABEL.peer}=${Labels[LABEL.peer]}`),
        ),
      getContainer: (id: string) => ({ remove: async () => removed.push(id) }),
      createContainer: async () => ({
        start: async () => {},
        wait: async () => ({ StatusCode: 0 }),
        remove: async () => {},
      }),
    },
    files: {
      removeOthers: async (isKept: (id: string) => boolean) => isKept('web') || removed.push('files'),
    },
    chores: testChores({ closing: closing.signal }),
    dir: '/no/such/folder',
    peer: 'self',
    network: { name: 'kith', bridge: 'none' },
    portGate: rules,
    groups: rules,
    hostAccess: rules,
    log: pino({ level: 'silent' }),
  };
  const networkHolders = { isBusy: false, has: () => false, fill: () => {} };
  return {
    removed,
    parts: { ...parts, helper: { engine: parts.engine }, removals: new Removals(parts as never) },
    networkHolders,
    dynos: new KnownDynos(),
    images: { isBusy: false },
  };
}

const ADOPTED = { parts: { dyno: 'web', container: { id: 'web' } } } as never;

test.for<[string, string[], (host: ReturnType<typeof setUp>) => unknown]>([
  ['before the adoption of dynos', ['unstarted'], () => {}],
  ['with an adopted dyno', ['unstarted'], ({ dynos }) => dynos.adopt([ADOPTED])],
  ['with an unknown dyno', ['web', 'guard', 'unstarted', 'files'], ({ dynos }) => dynos.adopt([])],
  ['while a dyno starts', [], ({ dynos }) => dynos.begin('new' as never, 'web.2')],
  ['while an image is made', [], ({ images }) => (images.isBusy = true)],
  ['while a network holder is made', [], ({ networkHolders }) => (networkHolders.isBusy = true)],
])('%s, housekeeping removes %j', async ([, expected, prepare]) => {
  using _ = asOrdinaryUser();
  const host = setUp();
  const housekeeping = new Housekeeping(host as never);
  prepare(host);
  await housekeeping.reconcile();
  expect(host.removed).toEqual(expected);
});

test('housekeeping goes on without the rules for internal ports, and restores them later', async () => {
  using _ = asOrdinaryUser();
  const host = setUp();
  let tries = 0;
  host.parts.portGate = {
    async restore() {
      if (++tries < 3) throw new Error('iptables is locked');
    },
  };
  await new Housekeeping(host as never).reconcile();
  expect(host.removed).toEqual(['unstarted']);
  await eventually(() => tries === 3);
});

test('a container that the Engine cannot remove holds up no other, and goes later', async () => {
  using _ = asOrdinaryUser();
  const host = setUp();
  let isStuck = true;
  host.parts.engine.getContainer = (id) => ({
    async remove() {
      if (id === 'web' && isStuck) throw Object.assign(new Error('device is busy'), { statusCode: 500 });
      return host.removed.push(id);
    },
  });
  host.dynos.adopt([]);
  await new Housekeeping(host as never).reconcile();
  expect(host.removed).toEqual(['guard', 'unstarted', 'files']);
  isStuck = false;
  await eventually(() => host.removed.includes('web'));
});

test('a peer that leaves the Engine removes nothing while it has dynos there', async () => {
  const { parts, removed } = setUp();
  await leaveEngine(parts as never);
  expect(removed).toEqual([]);
});

test("a collection removes only this peer's tags of unneeded images, and never by force", async () => {
  const images = [
    { RepoTags: ['kith/slug:self.a'], Labels: { [LABEL.slug]: 'kept', [LABEL.layers]: 'base' } },
    { RepoTags: ['kith/layer:self.b'], Labels: { [LABEL.slug]: 'base' } },
    { RepoTags: ['kith/image:self.pulled'], Labels: { [LABEL.slug]: 'inherited' } },
    { RepoTags: ['kith/slug:self.c', 'kith/slug:other.c', 'photos:latest'], Labels: { [LABEL.slug]: 'old' } },
  ];
  const removed: object[] = [];
  const getImage = (tag: string) => ({
    remove: async (options?: object) => removed.push({ tag, ...options }),
  });
  const engine = { listImages: async () => images, getImage };
  await new SlugImages({ engine, peer: 'self', dir: '/no/such/folder' } as never).collect(
    new Set(['kept', 'pulled']),
  );
  expect(removed).toEqual([{ tag: 'kith/slug:self.c' }]);
});

test.for([
  ['on a new stack', { id: 'new' }, ['kith/layer:former.a', 'kith/layer:self.b']],
  ['that names no stack', undefined, []],
] as const)(
  'while a slug %s is prepared, a collection removes what it cannot need',
  async ([, root, gone]) => {
    const images = [
      { RepoTags: ['kith/layer:former.a'], Labels: { 'kith.stack': 'old' } },
      { RepoTags: ['kith/layer:self.b'], Labels: { 'kith.stack': 'old', [LABEL.slug]: 'node' } },
      { RepoTags: ['kith/layer:self.c'], Labels: { 'kith.stack': 'new', [LABEL.slug]: 'node' } },
    ];
    const removed: string[] = [];
    const closing = new AbortController();
    const getImage = (tag: string) => ({
      inspect: () => once(closing.signal, 'abort').then(() => Promise.reject(new Error('closed'))),
      remove: async () => removed.push(tag),
    });
    const engine = { listImages: async () => images, getImage };
    const parts = { engine, peer: 'self', dir: '/no/such/folder', closing: closing.signal };
    const slugs = new SlugImages(parts as never);
    const preparing = slugs.prepare({ id: 'blog', format: 'slug', layers: [], root } as never).catch(String);
    await slugs.collect(new Set());
    closing.abort();
    await preparing;
    expect(removed).toEqual(gone);
  },
);

test('only a dyno that is gone loses its files', async () => {
  using _ = asOrdinaryUser();
  await using temp = await tempDir();
  const files = await LaunchFiles.open(temp.path, 'self');
  const paths = [await files.write('kept', ''), await files.write('gone', '')];
  await files.removeOthers((dyno) => dyno === 'kept');
  expect(paths.map((path) => existsSync(path))).toEqual([true, false]);
});

test("a firewall rule is deleted only if it is another peer's, and that peer has lost the address", async () => {
  using _ = asOrdinaryUser();
  const rule = (peer: string, host: number) => `KITH-IN-none -s 192.0.2.${host}/32 -j KITH-OWN-${peer}`;
  const [kept, orphans] = [
    [rule('self', 1), rule('other', 2)],
    [rule('former', 2), rule('other', 3)],
  ];
  const NetworkSettings = { Networks: { kith: { IPAddress: '192.0.2.2' } } };
  const { network, engine } = setUp().parts;
  const createContainer = vi.fn((_request: { Cmd: string[] }) => engine.createContainer());
  const listContainers = async () => [
    { State: 'running', Labels: ownedBy('other', 'berth'), NetworkSettings },
  ];
  const ruleset = { ipv4: [...kept, ...orphans].map((each) => `-A ${each}`).join('\n'), ipv6: '' };
  await deleteOrphanRules(ruleset as never, network, {
    engine: { listContainers, createContainer },
    peer: 'self',
  } as never);
  expect(createContainer.mock.lastCall?.[0].Cmd.slice(3).map((line) => line.split(' -D ')[1])).toEqual(
    orphans,
  );
});

test("a VPN's guard is removed only after its sidecar has stopped", async () => {
  const steps: string[] = [];
  const engine = {
    listContainers: async () => [
      { Id: 'web', State: 'running', Labels: WEB },
      { Id: 'guard', Labels: { [LABEL.lender]: 'vpn' } },
      { Id: 'new guard', Labels: { [LABEL.lender]: 'vpn' } },
      { Id: 'other guard', Labels: { [LABEL.lender]: 'other' } },
    ],
    getContainer: (id: string) => ({
      stop: async () => steps.push(await turn(`stop ${id}`)),
      remove: async () => steps.push(`remove ${id}`),
    }),
  };
  const dynos = new Map([['vpn', { parts: { isLender: true } }]]);
  await new Sidecars({ engine } as never, dynos as never).stopAll('vpn' as never, 'now');
  expect(steps).toEqual(['stop web', 'remove guard', 'stop new guard']);
});

test("a stopped dyno's file counts as absent only if the Engine can open the container", async () => {
  const notFound = Object.assign(new Error('no such file'), { statusCode: 404 });
  const read = (...answers: unknown[]) => {
    const next = async () => answers.shift() ?? Promise.reject(notFound);
    const container = { id: 'c0ffee', getArchive: next, infoArchive: next, inspect: async () => ({}) };
    return leftContainerFiles(container as never)('/app/a.db', 'file');
  };
  const root = { resume: () => {} };
  expect(await read(null, root, 'archive')).toBe('archive');
  expect(await read(null, root, null)).toBeNull();
  await expect(read(null, null, null)).rejects.toBe(notFound);
});

test('a damaged container that shows only some of its files stays, and is named', async () => {
  const inspect = () => Promise.reject(Object.assign(new Error('invalid argument'), { statusCode: 500 }));
  const files = leftContainerFiles({ id: 'c0ffee', inspect, getArchive: async () => 'a part' } as never);
  await expect(files('/data', 'folder')).rejects.toThrow('docker cp c0ffee:/data');
});
