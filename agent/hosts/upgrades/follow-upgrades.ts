/*
 * This host's part in `kith upgrade`. Progress lives in the ledger and in choice.ts, so any process may stop anywhere.
 *
 * 1. The CLI uploads one bundle per architecture, and an `upgrade.set` op names them.
 * 2. prepare.ts fetches the bundle from a peer, unpacks it and checks that it loads.
 * 3. src/ledger/upgrades/plan-upgrade.ts decides when it is this host's turn.
 * 4. The agent records a trial and closes. Dynos and router keep running. supervisor.ts starts the new version.
 * 5. The new agent replaces the router (agent/network/router/control/succession.ts) and passes its trial (trial.ts), or the supervisor
 *    starts the previous version. The agent that then runs reports the outcome.
 */
import { z } from 'zod';
import { agreesToTurn, isFinal, planUpgrade, votersOf } from '../../../src/ledger/upgrades/plan-upgrade.ts';
import { NOTE_LENGTH_MAX, type Upgrade } from '../../../src/ledger/upgrades/upgrade-types.ts';
import { type ServerApps, watchedServers } from '../../../src/api/servers/watched-servers.ts';
import { holdsNextTurn } from '../../../src/hosts/upgrades/holds-next-turn.ts';
import { BUILD } from '../../lib/own-build.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { readChoice, updateChoice } from './choice.ts';
import { outcomeHere, prepare, type Outcome } from './prepare.ts';
import { settleTrial } from './trial.ts';
import type { UpgradeParts } from './upgrade-parts.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';

const LOOK_MS = 400;
const RETRY_MS = 30_000;
const ASK_MS = 5_000;
/** Time for a host that was off to find its peers, which may know that the upgrade has failed. */
const FIND_PEERS_MS = 15_000;

const turnService: PeerService<{ readonly upgrade: string }, boolean> = {
  name: 'upgrade-turn',
  request: z.object({ upgrade: z.string() }),
  reply: z.boolean(),
};

/** @param onSettled called once no trial can send this agent back */
export function followUpgrades(
  parts: UpgradeParts & { readonly addons: ServerApps },
  onSettled?: () => void,
): void {
  const { config, localPeer, chores } = parts;
  const startedAt = performance.now();
  const isHolding = ({ reports }: Upgrade): boolean =>
    reports.get(localPeer.self)?.stage === 'done' &&
    holdsNextTurn(
      watchedServers(localPeer.view(), localPeer.peers(), parts.addons),
      performance.now() - startedAt,
    );
  serve(parts.mesh, turnService, (asked, from) => {
    const { upgrade } = localPeer.view();
    return (
      upgrade?.id === asked.upgrade &&
      readChoice(config.dir).trial === null &&
      agreesToTurn(upgrade, from, parts.localPeer.peers()) &&
      !isHolding(upgrade)
    );
  });
  const takeStep = stepper(parts);
  let phase: 'trial' | 'following' | 'switching' = 'trial';
  const isDue = (): boolean => phase === 'trial' || (phase === 'following' && openUpgrade(parts) !== null);
  chores.keep({
    name: 'upgrade Kith',
    watch: () => [isDue()],
    isDue,
    everyMs: () => LOOK_MS * (0.5 + Math.random()),
    retry: { firstMs: RETRY_MS, maxMs: RETRY_MS },
    withinMs: UNTIL_STUCK,
    async run() {
      if (phase === 'trial') {
        phase = (await settleTrial(parts)) ? 'following' : 'switching';
        if (phase === 'following') onSettled?.();
      }
      if (phase === 'following' && (await takeStep())) phase = 'switching';
      if (phase === 'switching') parts.startOver('switch');
    },
  });
}

/** Returns `step` for the open upgrade. It remembers whether this host has had news since its start. */
function stepper(parts: UpgradeParts): () => Promise<boolean> {
  const stored = parts.localPeer.view().upgrade?.id;
  const aloneFrom = performance.now() + FIND_PEERS_MS;
  let isInformed = false;
  return async () => {
    const upgrade = openUpgrade(parts);
    if (upgrade === null) return false;
    isInformed ||=
      upgrade.id !== stored ||
      parts.others().length > 0 ||
      parts.localPeer.peers().length === 1 ||
      performance.now() > aloneFrom;
    return await step(parts, upgrade, isInformed);
  };
}

/** The upgrade, if this host has work left in it. */
function openUpgrade(parts: UpgradeParts): Upgrade | null {
  const { self } = parts.localPeer;
  const { upgrade } = parts.localPeer.view();
  const stage = upgrade?.reports.get(self)?.stage;
  if (upgrade === null || stage === 'done') return null;
  // After a failure, an admin may have installed the version on every host.
  if (upgrade.version === BUILD && parts.localPeer.peers().every(({ facts }) => facts?.version === BUILD))
    return upgrade;
  if (isFinal(stage)) return null;
  return planUpgrade(upgrade, self, parts.localPeer.peers()) === 'rest' ? null : upgrade;
}

/** @returns true once a trial is recorded, and the agent must restart */
async function step(parts: UpgradeParts, upgrade: Upgrade, isInformed: boolean): Promise<boolean> {
  const { config, localPeer, blobs, holders } = parts;
  const { id, version } = upgrade;
  const blob = upgrade.bundles[process.arch];
  const outcome = outcomeHere(parts, upgrade);
  if (outcome !== null) await report(parts, upgrade, outcome);
  if (outcome !== null || blob === undefined || !isInformed) return false;
  const move = planUpgrade(upgrade, localPeer.self, parts.localPeer.peers());
  if (move === 'prepare' && (blobs.has(blob) || holders(blob).length > 0))
    await report(parts, upgrade, await prepare(parts, version, blob));
  if (move === 'claim') await report(parts, upgrade, { stage: 'switching', note: '' });
  if (move === 'withdraw') await report(parts, upgrade, { stage: 'ready', note: '' });
  if (move !== 'ask' || !(await allAgree(parts, id))) return false;
  const needsPeer = parts.others().length > 0;
  updateChoice(config.dir, {
    trial: { upgrade: id, version, blob, withinMs: config.upgradeWaitMs, needsPeer, isStarted: false },
  });
  return true;
}

async function allAgree(parts: UpgradeParts, upgrade: string): Promise<boolean> {
  const { mesh, localPeer, closing: signal } = parts;
  const answers = await Promise.allSettled(
    votersOf(localPeer.self, parts.localPeer.peers()).map((peer) =>
      askPeer(mesh, peer, turnService, { upgrade }, { withinMs: ASK_MS, signal }),
    ),
  );
  return (
    localPeer.view().upgrade?.id === upgrade &&
    answers.every((answer) => answer.status === 'fulfilled' && answer.value)
  );
}

async function report(
  { localPeer, log }: UpgradeParts,
  { id, version }: Upgrade,
  { stage, note }: Outcome,
): Promise<void> {
  log.info({ version, stage, note }, 'upgrade progressed');
  await localPeer.command(
    {
      type: 'upgrade.report',
      peer: localPeer.self,
      report: { upgrade: id, stage, note: note.slice(0, NOTE_LENGTH_MAX) },
    },
    BY_KITH,
  );
}
