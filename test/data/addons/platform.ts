import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { AddonWorker } from '../../../agent/data/addons/addon-worker.ts';
import { AgentAddons } from '../../../agent/data/addons/agent-addons.ts';
import { databaseProviders } from '../../../agent/data/databases/database-providers.ts';
import { LastDumps } from '../../../agent/data/addons/last-dumps.ts';
import { testChores } from '../../helpers/chores.ts';
import { keepDuties } from '../../../agent/peer/duties.ts';
import type { DutyWorkers } from '../../../agent/peer/duties.ts';
import { addonDuties } from '../../../src/ledger/addons/addon-work.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { startApi } from '../../api/harness.ts';
import type { Harness } from '../../api/harness.ts';
import type { KeptChore } from '../../../agent/lib/chores/chore-types.ts';

/** A single peer with the real API and the real duty worker. */
export type Platform = Harness & {
  /** Stops the worker mid-step, as if the peer had died. */
  stopWorking(): void;
  startWorking(): void;
};

export async function startPlatform(): Promise<Platform> {
  const api = await startApi();
  const log = pino({ level: 'info' }, { write: (line: string) => api.logged.push(line) });
  const closing = new AbortController();
  api.localPeer.statuses.push({
    peer: api.localPeer.self,
    verdict: 'alive',
    facts: {
      format: FORMAT,
      addrs: { mesh: [], api: api.url.slice('http://'.length), http: '', proxy: '' },
      dynos: [],
      oneOffs: [],
      stacks: [],
      hosts: [],
      webPorts: [],
    } as unknown as PeerFacts,
  });
  const { localPeer } = api;
  const addons = new AgentAddons(localPeer, databaseProviders(localPeer, '127.0.0.1'));
  const dumps = new LastDumps({ blobs: api.blobs, holders: () => [], others: () => [], log });
  const servers = { startsFor: () => false, startFor: async () => {} };
  const worker = new AddonWorker({ localPeer, addons, servers, dumps, log });
  // These tests have only add-on duties.
  const workers = {
    addon: (...given: Parameters<DutyWorkers['addon']>) => worker.work(...given),
  } as unknown as DutyWorkers;
  const chores = testChores();
  const working: { duties: KeptChore | null } = { duties: null };
  const following = (async () => {
    while (!closing.signal.aborted) {
      working.duties?.wake();
      await sleep(5);
    }
  })();
  const platform = {
    ...api,
    startWorking() {
      working.duties = keepDuties(chores, workers, () => addonDuties(localPeer.view()));
    },
    stopWorking() {
      void working.duties?.stop();
      working.duties = null;
    },
    async [Symbol.asyncDispose]() {
      closing.abort();
      await following;
      platform.stopWorking();
      await chores.settled();
      await api[Symbol.asyncDispose]();
    },
  };
  platform.startWorking();
  return platform;
}
