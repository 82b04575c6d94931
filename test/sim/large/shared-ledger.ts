import { createHash } from 'node:crypto';
import type { AppId, BlobId, ReleaseId } from '../../../src/ids.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { write } from '../../../src/peer/commands-part.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { beginWork, type Work } from '../../../src/peer/work.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { Disk } from '../disk.ts';
import type { SimPeer } from '../sim-peer.ts';

export const DYNOS_PER_APP = 10;

/** Signs and folds the ledger of a cluster once, for all its peers. Every app has its own slug. */
export function sharedLedger(peers: readonly SimPeer[], dynos: number): { state: PeerState; disk: Disk } {
  const founder = peers[0] as SimPeer;
  founder.start();
  const work = beginWork(founder.state, founder.now());
  founder.crash('power-off');
  for (const command of history(peers, dynos, work)) {
    const result = write(work, command, { user: 'kith', request: null });
    if (!result.ok) throw new Error(result.error.message);
  }
  const disk = new Disk();
  for (const effect of work.effects) if (effect.tag === 'persist') disk.write(effect.ops, {});
  return { state: work.state, disk };
}

function* history(peers: readonly SimPeer[], dynos: number, work: Work): Generator<Command> {
  const founder = (peers[0] as SimPeer).peer;
  yield { type: 'cluster.found', name: 'sim', peer: founder, caCert: '', caKey: new Uint8Array(), key: 'k' };
  for (const { peer, name } of peers.slice(1)) yield { type: 'member.admit', peer, invite: null, name };
  for (let made = 0; made < dynos; made += DYNOS_PER_APP) {
    const name = `app-${made / DYNOS_PER_APP}`;
    const app = uuidOf('app', name) as AppId;
    const quantity = Math.min(DYNOS_PER_APP, dynos - made);
    yield { type: 'app.create', app, name, fallbackName: name };
    yield deployOf(app, 'first');
    yield { type: 'formation.scale', app, updates: [{ type: 'web', quantity }] };
    const release = work.state.fold.view.apps.get(app)?.current as ReleaseId;
    yield { type: 'release.outcome', app, release, launch: { isCanary: false, failure: null } };
  }
}

export function deployOf(app: AppId, version: string): Command & { type: 'release.deploy' } {
  const id = createHash('sha256').update(`${app} ${version}`).digest('hex') as BlobId;
  const slug = {
    id,
    bytes: 1_000,
    arch: 'x64',
    stack: 'kith',
    processTypes: { web: 'run web' },
    commit: id.slice(0, 40),
    buildpack: null,
    source: null,
  };
  return { type: 'release.deploy', app, slug, description: `Deploy ${version}` };
}
