import type { Message } from '../../src/monitoring/notifications/alarm.ts';
import { sendersAmong } from '../../src/monitoring/notifications/senders.ts';
import {
  CALM_LOOK_MS,
  isCalm,
  LOOK_EVERY_MS,
  NEW_NOTIFIER,
  settleSend,
  stepNotifier,
} from '../../src/monitoring/notifications/step-notifier.ts';
import type {
  NotifierEffect,
  NotifierState,
  Send,
} from '../../src/monitoring/notifications/step-notifier.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { Step } from '../../src/step.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Stage } from './stage.ts';
import { alarmsIn } from '../../src/monitoring/problems/alarms.ts';
import { sightOf } from '../monitoring/problems/sights.ts';
import type { OwnSight } from '../../src/monitoring/problems/sight.ts';
import { isMadeFrom } from '../../src/peer/work.ts';

const DELIVERY_MS = 300;

/** Runs a notifier on every simulated peer, and receives their messages. */
export class SimNotifications {
  readonly received: (Message & { readonly subjects: readonly string[]; readonly run: string })[] = [];
  /** Hosts that cannot reach the receiver. */
  readonly offline = new Set<SimPeer>();
  attempts = 0;
  errorRatesAt = (_peer: SimPeer): OwnSight['errorRates'] => new Map();
  readonly #stage: Stage;
  readonly #states = new Map<string, NotifierState>();
  readonly #seen = new Map<string, readonly unknown[]>();

  constructor(stage: Stage) {
    this.#stage = stage;
    stage.do(stage.peer(0), { type: 'notify.add', channel: 'phone', url: Uint8Array.of(1), past: [] });
    for (const peer of stage.peers) this.#look(peer);
  }

  get events(): readonly string[] {
    return this.received.map(({ event }) => event);
  }

  /** Each message once for each of its subjects. */
  get bySubject(): readonly (Message & { readonly subject: string })[] {
    return this.received.flatMap((each) => each.subjects.map((subject) => ({ ...each, subject })));
  }

  /** The peer that sends while all are up. */
  sender(): SimPeer {
    const [first] = sendersAmong(peerStatusesIn(this.#stage.peer(0).state));
    return this.#stage.peer(this.#stage.peers.findIndex(({ peer }) => peer === first));
  }

  #look(peer: SimPeer): void {
    const { clock } = this.#stage.sim;
    clock.after(LOOK_EVERY_MS, () => this.#look(peer));
    if (!peer.isRunning() || clock.now < peer.stalledUntil) return;
    const { view } = peer.state.fold;
    const news = [view, peer.state.facts, peer.state.own, peer.state.verdictChanges];
    const last = this.#states.get(runOf(peer));
    const mayRest = last !== undefined && isCalm(last) && peer.now().mono - last.lookedAt < CALM_LOOK_MS;
    if (mayRest && isMadeFrom(this.#seen.get(runOf(peer)) ?? [], news)) return;
    this.#seen.set(runOf(peer), news);
    const statuses = peerStatusesIn(peer.state);
    const alarms = alarmsIn(
      sightOf(view, statuses, { self: peer.peer, now: peer.now().wall, errorRates: this.errorRatesAt(peer) }),
      null,
    );
    const sight = { self: peer.peer, statuses, channels: view.channels, alarms };
    this.#step(peer, (state) => stepNotifier(state, sight, peer.now().mono));
  }

  #step(peer: SimPeer, step: (state: NotifierState) => Step<NotifierState, NotifierEffect>): void {
    const { state, effects } = step(this.#states.get(runOf(peer)) ?? NEW_NOTIFIER);
    this.#states.set(runOf(peer), state);
    for (const effect of effects) {
      if (effect.tag === 'send') this.#send(peer, effect);
      else this.#stage.ask(peer, { type: 'notify.told', ...effect.record });
    }
  }

  #send(peer: SimPeer, send: Send): void {
    const run = runOf(peer);
    const error = [...this.offline].some((each) => each.peer === send.via) ? 'No route' : null;
    this.attempts += 1;
    if (error === null && !send.isProbe)
      this.received.push({
        ...send.message,
        subjects: [send.record, ...send.others].map(({ subject }) => subject),
        run,
      });
    this.#stage.sim.clock.after(DELIVERY_MS, () => {
      if (runOf(peer) === run) this.#step(peer, (state) => settleSend(state, send, error, peer.now().mono));
    });
  }
}

function runOf({ name, run }: SimPeer): string {
  return `${name} ${run}`;
}
