import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { carryLinks } from '../../../agent/boot/carry-links.ts';
import { BY_KITH } from '../../../agent/lib/by-kith.ts';
import { Changes } from '../../../agent/lib/waiting/changes.ts';
import { OfficeEnd } from '../../../agent/sites/link/office-end.ts';
import { AgentSiteLinks } from '../../../agent/sites/link/site-links.ts';
import { emptyLogs } from '../../../src/ledger/author-logs.ts';
import { mustFindLink } from '../../../src/ledger/sites/links.ts';
import { HELD } from '../../../src/sites/link/messages.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { testChores } from '../../helpers/chores.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import { appId } from '../../ledger/builders.ts';

const site = appId(1);
const terms = { name: 'leeds', purpose: 'apps', side: 'office', dialler: 'office' } as const;

test.for<[string, object, string[]]>([
  ['an order only after the sync of its ledger', {}, ['sync ledger', 'send']],
  ['no order while it catches up', { backlog: { until: Infinity } }, []],
  ['no order while it undoes ops', { fold: { needsRefold: true } }, []],
])('an office sends %s', async ([, state, expected]) => {
  const [disk, localPeer, end] = [new WatchedDisk(), new LedgerPeer(), new AbortController()];
  await using parts = new AsyncDisposableStack();
  parts.defer(() => end.abort());
  localPeer.write({ type: 'site.set', site, fields: { terms } }, BY_KITH);
  const chores = testChores({ closing: end.signal });
  using wake = vi.spyOn(OfficeEnd.prototype, 'wake');
  await carryLinks({
    localPeer,
    view: () => localPeer.view(),
    loop: {
      state: { fold: {}, backlog: null, logs: emptyLogs(), ...state },
      changes: new Changes(),
      get drained() {
        return disk.syncElsewhere('ledger');
      },
    },
    config: {},
    dir: { path: disk.dir },
    siteLinks: new AgentSiteLinks(localPeer),
    mesh: new MemoryNetwork().add(localPeer.self),
    chores,
    tasks: { run: () => {} },
    setbacks: { failed: () => {}, succeeded: () => {} },
    closing: end.signal,
    log: pino({ level: 'silent' }),
  } as never);
  const open = () => {
    disk.note('send');
    end.abort();
    throw new Error('The site does not answer');
  };
  const office = wake.mock.contexts[0] as OfficeEnd;
  const { services } = office.begin({ site, connection: { closed: end.signal, open } } as never);
  const held = services.find(({ service }) => service.name === HELD.name)!;
  const steps = await disk.steps(async () => {
    await held.answer(null as never, mustFindLink(localPeer.view(), site), end.signal);
    await chores.settled();
  });
  expect(steps).toEqual(expected);
});
