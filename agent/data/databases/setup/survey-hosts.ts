import { DATABASE_ENGINES, ENGINES, type DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { glob } from 'node:fs/promises';
import { z } from 'zod';
import type { ServerHost } from '../../../../src/data/databases/setup/choose-host.ts';
import type { PeerFacts } from '../../../../src/facts.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import { serve } from '../../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';

export type HostSurvey = (engine: DatabaseEngine) => Promise<readonly ServerHost[]>;

const ASK_MS = 3_000;

const programsService: PeerService<{ readonly engine: DatabaseEngine }> = {
  name: 'server-programs',
  request: z.object({ engine: z.enum(DATABASE_ENGINES) }),
  reply: anyReply,
};

/** Lets peers ask each other whether they have a database server's programs. */
export function openHostSurvey(mesh: Mesh, localPeer: LocalPeer): HostSurvey {
  serve(mesh, programsService, ({ engine }) => isInstalled(engine));
  const hasPrograms = async (
    { peer, runtime }: PeerFacts,
    engine: DatabaseEngine,
  ): Promise<boolean | null> => {
    if (runtime === 'docker') return !ENGINES[engine].isFetched;
    if (peer === localPeer.self) return isInstalled(engine);
    return askPeer(mesh, peer, programsService, { engine }, { withinMs: ASK_MS }).then(Boolean, () => null);
  };
  return (engine) => {
    const alive = localPeer
      .peers()
      .flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts ?? []) : []));
    return Promise.all(
      alive.map(async (facts) => ({ facts, hasPrograms: await hasPrograms(facts, engine) })),
    );
  };
}

async function isInstalled(engine: DatabaseEngine): Promise<boolean> {
  return (await Array.fromAsync(glob(ENGINES[engine].programs))).length > 0;
}
