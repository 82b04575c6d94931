import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Housekeeping } from '../../agent/runtimes/docker/housekeeping.ts';
import { KnownDynos } from '../../agent/runtimes/docker/known-dynos.ts';
import { LABEL, ownedBy } from '../../agent/runtimes/docker/labels.ts';
import { leaveEngine } from '../../agent/runtimes/docker/own-containers.ts';

const WEB = { [LABEL.dyno]: 'web', [LABEL.networkHolder]: 'guard' };
const CONTAINERS: { Id: string; State: string; Labels: Record<string, string> }[] = [
  { Id: 'web', State: 'running', Labels: { ...ownedBy('self', 'dyno'), ...WEB } },
  { Id: 'guard', State: 'running', Labels: { ...ownedBy('self', 'berth'), [LABEL.guard]: 'yes' } },
  { Id: 'unstarted', State: 'created', Labels: ownedBy('self', 'dyno') },
  { Id: 'foreign', State: 'created', Labels: ownedBy('another peer', 'dyno') },
];

function setUp() {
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
    parts,
    networkHolders,
    dynos: new KnownDynos(),
    images: { isBusy: false },
    tasks: { run: () => {} },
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
  // Root would change this host's firewall. Other users ask the Engine to do that.
  using _ = vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);
  const host = setUp();
  const housekeeping = new Housekeeping(host as never);
  onTestFinished(() => housekeeping.close());
  prepare(host);
  await housekeeping.reconcile();
  expect(host.removed).toEqual(expected);
});

test('a peer that leaves the Engine removes nothing while it has dynos there', async () => {
  const { parts, removed } = setUp();
  await leaveEngine(parts as never);
  expect(removed).toEqual([]);
});
