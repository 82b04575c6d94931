import { hintedCommands } from '../../scripts/netlab/mixed/hints.ts';
import { ownedVolumes } from '../../src/api/data/volume.ts';
import { planWishes } from '../../src/api/survival/plan-wishes.ts';
import { mustBeSilent } from '../../src/data/backups/host-recovery.ts';
import { isReachable, planRecovery } from '../../src/data/backups/plan-recovery.ts';
import { runningAlone, takeoverEvidence, type Overruling } from '../../src/data/backups/takeover-evidence.ts';
import { takeOver } from '../../src/data/live-copies/held-mirrors.ts';
import { PlatformError } from '../../src/errors.ts';
import type { Present } from '../../src/ledger/backups/copies.ts';
import type { Command, CommandOf } from '../../src/ledger/command.ts';
import { writerOf } from '../../src/ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { diagnose } from '../../src/monitoring/problems/diagnose.ts';
import { forcedWaitMs } from '../../src/peer/leases/forced-wait.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { sightOf } from '../monitoring/problems/sights.ts';
import type { MirrorStage } from './mirror-stage.ts';
import { isAwake, type SimOldHosts } from './sim-old-hosts.ts';
import type { SimPeer } from './sim-peer.ts';

/** These decide nothing about who writes. */
const HARMLESS = /^(volumes:set|cluster:set)$/;
const ANSWER_MS = 30_000;

/** A person who reads `doctor` and types commands. Stands in for the CLI and the API, for one group of tied volumes. */
export class SimOwner {
  /** Runs between the order to stop and the takeover. */
  afterOrder: (sender: SimPeer, old: SimPeer) => void = () => {};
  hasRemoved = false;
  readonly #stage: MirrorStage;
  readonly #oldHosts: SimOldHosts;

  constructor(stage: MirrorStage, oldHosts: SimOldHosts) {
    this.#stage = stage;
    this.#oldHosts = oldHosts;
  }

  /** The commands that `doctor` offers on this host. */
  hints(at: SimPeer): readonly string[] {
    const { peers, now } = presentAt(at);
    const silent = peers.filter(({ verdict }) => verdict === 'down' || verdict === 'gone');
    const looks = new Map(
      silent.map(({ peer }) => [peer, this.#oldHosts.look(at, this.#oldHosts.host(peer))]),
    );
    const sight = sightOf(at.state.fold.view, peers, {
      self: at.peer,
      unplaced: at.state.unplaced,
      looks,
      now,
    });
    return hintedCommands(diagnose(sight, [])).flatMap((args) =>
      HARMLESS.test(`${args[0]}`) ? [] : args.join(' '),
    );
  }

  /** Runs until the command ends. Returns `done`, or why it failed. */
  type(at: SimPeer, line: string): string {
    try {
      this.#perform(at, line.split(' '));
      return 'done';
    } catch (error) {
      if (error instanceof PlatformError) return error.message;
      throw error;
    }
  }

  #perform(at: SimPeer, [command, name, ...flags]: readonly string[]): void {
    this.#wait(at, () => presentAt(at).peers.every(({ verdict }) => verdict !== 'unreachable'));
    const [{ view }, present, owned] = [at.state.fold, presentAt(at), volumeAt(at)];
    const writer = this.#oldHosts.host(writerOf(owned.volume));
    const host =
      this.#stage.peers.find((each) => each.name === name || view.members.get(each.peer)?.name === name) ??
      writer;
    const weigh = (step: Overruling | null): void => {
      const refusal = step && takeoverEvidence(view, present.peers, step).refusal;
      if (refusal !== null && !flags.includes('--force')) throw refusal;
    };
    switch (command) {
      case 'peers:recover':
        if (view.members.get(host.peer)?.state !== 'member') fail('There is no such peer');
        weigh({ tag: 'takeover', host: host.peer });
        mustBeSilent(view, present, host.peer);
        if (!this.#oldHosts.overrule(at, host)) fail('The old host still runs the app');
        if (host === writer) this.#recover(at);
        break;
      case 'volumes:recover':
        weigh({ tag: 'takeover', host: host.peer });
        this.#recover(at);
        break;
      case 'peers:replace':
      case 'peers:remove':
        weigh({ tag: 'removal', host: host.peer });
        if (command === 'peers:replace' && host === writer) this.#recover(at);
        this.hasRemoved = true;
        this.#write(at, { type: 'member.remove', peer: host.peer });
        this.#oldHosts.dismiss(at, host);
        break;
      case 'volumes:replicate': {
        const failover = flags.includes('manual') ? 'manual' : null;
        weigh(failover && runningAlone(present.peers, owned.volume));
        const { wish, volumes } = planWishes(view, present.peers, owned, {
          isOn: true,
          peer: null,
          failover,
        });
        for (const { app, volume } of volumes)
          this.#write(at, { type: 'volume.mirror', app: app.id, volume: volume.id, wish });
        break;
      }
      default:
        throw new Error(`The simulator lacks the hinted command "${command}"`);
    }
  }

  #recover(at: SimPeer): void {
    const plan = planRecovery(at.state.fold.view, presentAt(at), volumeAt(at), { backup: null });
    if (plan.tag === 'refused') throw plan.error;
    if (plan.tag === 'backup') fail('There is no usable live copy');
    if (plan.tag === 'promoted') return;
    const holder = this.#oldHosts.host(plan.peer);
    if (!this.#oldHosts.agentsMeet(at, holder)) fail('The holder does not answer');
    this.#promote(holder);
    const isReady = ({ volume }: OwnedVolume): boolean => volume.ready && writerOf(volume) === holder.peer;
    if (!this.#wait(at, () => ownedVolumes(at.state.fold.view).every(isReady)))
      fail('The holder has not confirmed');
  }

  /** As `#promoteHere` in `agent/data/live-copies/mirrors.ts`. */
  #promote(holder: SimPeer): void {
    const [owned, { run }] = [volumeAt(holder), holder];
    const old = this.#oldHosts.host(writerOf(owned.volume));
    if (old === holder) return;
    using stop = this.#oldHosts.stop(
      holder,
      old,
      this.#takeover(holder).parts.map(({ volume }) => volume),
    );
    const moment = { stop: stop.outcome, now: holder.now().mono, uptime: holder.runtime.guards.uptime };
    const waitMs = forcedWaitMs(holder.state, owned, moment);
    if (waitMs === Infinity) fail('The old host still runs the app');
    this.afterOrder(holder, old);
    if (holder.run !== run) fail('The agent has died');
    if (this.#wait(holder, () => waitMs > 0 && isReachable(presentAt(holder), old.peer), waitMs))
      fail('The old host is back');
    if (writerOf(volumeAt(holder).volume) !== holder.peer) this.#write(holder, this.#takeover(holder));
  }

  #takeover(holder: SimPeer): CommandOf<'volume.handOver'> {
    const here = { self: holder.peer, held: this.#stage.files.usable(holder), now: holder.now().wall };
    const command = takeOver(holder.state.fold.view, volumeAt(holder), here, 'forced');
    return command.parts.length > 0 ? command : fail('The live copy is not complete');
  }

  #write(at: SimPeer, command: Command): void {
    const answer = this.#stage.ask(at, command);
    this.#wait(at, () => answer() !== null);
    const result = answer();
    if (result?.ok !== true) fail(result?.error.message ?? 'No answer');
  }

  /** Returns whether the condition came true in time. Fails the command if the agent goes away. */
  #wait(at: SimPeer, isSo: () => boolean, withinMs = ANSWER_MS): boolean {
    for (let ms = 0; isAwake(at); ms += 100) {
      if (isSo() || ms >= withinMs) return isSo();
      this.#stage.run(100);
    }
    return fail('The agent has died');
  }
}

function presentAt(at: SimPeer): Present {
  return { peers: peerStatusesIn(at.state), now: at.now().wall };
}

function volumeAt(at: SimPeer): OwnedVolume {
  return ownedVolumes(at.state.fold.view)[0] as OwnedVolume;
}

function fail(message: string): never {
  throw new PlatformError('conflict', message);
}
