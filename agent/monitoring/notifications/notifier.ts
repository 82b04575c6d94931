import { dequal } from 'dequal';
import type { Logger } from 'pino';
import type { LocalPeer, PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { ToldRecord } from '../../../src/ledger/notifications/notify-types.ts';
import { isRehearsal } from '../../../src/ledger/settings/standing.ts';
import {
  CALM_LOOK_MS,
  isCalm,
  LOOK_EVERY_MS,
  NEW_NOTIFIER,
  settleSend,
  stepNotifier,
} from '../../../src/monitoring/notifications/step-notifier.ts';
import type {
  NotifierEffect,
  NotifierState,
  Send,
} from '../../../src/monitoring/notifications/step-notifier.ts';
import type { Step } from '../../../src/step.ts';
import { Tasks } from '../../lib/waiting/tasks.ts';
import type { Courier } from './courier.ts';
import { RoutineDoctor } from './routine-doctor.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import { alarmsIn, type Diagnosis } from '../../../src/monitoring/problems/alarms.ts';
import { isShortage } from '../../../src/monitoring/problems/causes.ts';
import type { OwnSight } from '../../../src/monitoring/problems/sight.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Alarm } from '../../../src/monitoring/notifications/alarm.ts';
import { incidentAlarms, type IncidentAlarm } from '../../../src/monitoring/problems/incident-alarms.ts';
import type { IncidentChannel } from './incident-channel.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';

/** A timer on the grid may fire half a second early. */
const GAP_MS_MIN = LOOK_EVERY_MS - 500;
/** Time alone can start or end a problem, so alarms are not reused for longer than this. */
const REUSE_MS = { calm: 10 * 60_000, troubled: 55_000 };
const CLOSE_MS_MAX = 3_000;

type Parts = {
  readonly localPeer: LocalPeer;
  readonly courier: Courier;
  readonly incidents: IncidentChannel;
  readonly errorWatch: { readonly rates: OwnSight['errorRates'] };
  readonly sight: () => OwnSight;
  readonly ages?: () => OwnSight['ages'];
  readonly clusterNews: () => readonly unknown[];
  readonly chores: Chores;
  readonly setbacks: Setbacks;
  readonly log: Logger;
};

/** The timeline's alarms, and what they were made from. */
type Seen = {
  readonly at: number;
  readonly view: View;
  readonly diagnosis: Diagnosis | null;
  readonly news: unknown;
  readonly alarms: readonly IncidentAlarm[];
};

/** Performs what `stepNotifier` decides. Disposing waits for deliveries and their records, so a restart repeats nothing. */
export class Notifier implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #doctor: RoutineDoctor;
  readonly #tasks: Tasks;
  readonly #looking: KeptChore;
  readonly #examining: KeptChore;
  #state = NEW_NOTIFIER;
  #seen: Seen | null = null;

  constructor(parts: Parts) {
    const { localPeer, chores } = parts;
    this.#parts = parts;
    // Ages cost requests to registries, and only a channel has a use for them.
    const sight = (): OwnSight => ({ ...parts.sight(), ages: this.#isSender() ? parts.ages?.() : undefined });
    this.#doctor = new RoutineDoctor(localPeer, sight, () => parts.incidents.tips);
    this.#tasks = new Tasks(parts.log, parts.setbacks);
    this.#looking = chores.keep({
      name: 'watch for trouble',
      watch: () => (localPeer.view().channels.size === 0 ? [] : parts.clusterNews()),
      firstMs: LOOK_EVERY_MS,
      everyMs: () => (isCalm(this.#state) ? CALM_LOOK_MS : LOOK_EVERY_MS),
      retry: { firstMs: LOOK_EVERY_MS, maxMs: CALM_LOOK_MS },
      run: async (signal) => {
        // A look reads all apps, so a burst of changes shares one.
        const sinceMs = performance.now() - this.#state.lookedAt;
        if (sinceMs < GAP_MS_MIN) await pause(LOOK_EVERY_MS - sinceMs, signal);
        if (!signal.aborted) this.#look();
      },
    });
    this.#examining = chores.keep({
      name: 'run the doctor',
      isDue: () => this.#needsDoctor() && this.#doctor.isDue(isCalm(this.#state)),
      retry: { firstMs: CALM_LOOK_MS, maxMs: CALM_LOOK_MS },
      run: async () => {
        if (await this.#doctor.refresh()) this.#looking.wake();
      },
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#looking.stop(), this.#examining.stop()]);
    await this.#tasks.settled();
    await unlessLate(this.#parts.incidents.record(true), CLOSE_MS_MAX);
  }

  #needsDoctor(): boolean {
    return this.#isSender() || this.#parts.incidents.isRecorder();
  }

  /** Without a channel, an idle agent must not read all apps at each look. */
  #readAlarms(): readonly Alarm[] {
    const { localPeer, incidents, errorWatch } = this.#parts;
    const [view, at, seen] = [localPeer.view(), performance.now(), this.#seen];
    const hasChannels = view.channels.size > 0;
    const news = [errorWatch.rates, localPeer.peers().map(withoutGauges)];
    if (!hasChannels) {
      const isSame =
        seen?.view === view && seen.diagnosis === this.#doctor.diagnosis && dequal(seen.news, news);
      if (isSame && at - seen.at < REUSE_MS[incidents.hasTrouble ? 'troubled' : 'calm']) return [];
      if (this.#doctor.diagnosis !== null) this.#doctor.rediagnose();
    }
    const [sight, { diagnosis }] = [this.#parts.sight(), this.#doctor];
    const alarms = alarmsIn(sight, diagnosis);
    this.#seen = { at, view, diagnosis, news, alarms: incidentAlarms(sight, alarms) };
    // No channel hears of load, and a pending alarm would make a busy host look more often.
    return hasChannels ? alarms.filter(({ trouble }) => trouble === undefined || !isShortage(trouble)) : [];
  }

  #isSender(): boolean {
    return this.#parts.localPeer.view().channels.size > 0 && this.#state.senderSince !== null;
  }

  #look(): void {
    const { localPeer, incidents } = this.#parts;
    // The copy of a data directory has left the mesh, so all other hosts look down.
    if (localPeer.twins().copyOf !== null) return;
    const view = localPeer.view();
    if (isRehearsal(view)) return;
    const { channels } = view;
    const statuses = localPeer.peers();
    if (!this.#needsDoctor()) this.#doctor.forget();
    else if (this.#isSender() || this.#doctor.isDue(true)) this.#examining.wake();
    const alarms = this.#readAlarms();
    if (incidents.look(this.#seen?.alarms ?? [], this.#doctor.diagnosis))
      this.#tasks.run('record incidents', () => incidents.record());
    this.#perform(
      stepNotifier(this.#state, { self: localPeer.self, statuses, channels, alarms }, performance.now()),
    );
    // No message is due any more. The ledger reports one that was given up.
    if (!this.#isSender() || this.#state.retries.size === 0)
      for (const key of channels.keys()) this.#parts.setbacks.succeeded({ kind: 'channel', key });
  }

  #perform({ state, effects }: Step<NotifierState, NotifierEffect>): void {
    this.#state = state;
    for (const effect of effects) {
      this.#tasks.run('notify', () =>
        effect.tag === 'send' ? this.#send(effect) : this.#record(effect.record),
      );
    }
  }

  async #send(send: Send): Promise<void> {
    const { channel, subject } = send.record;
    const error = await this.#parts.courier.send(send.via, channel, send.message, send.isProbe);
    if (error === null)
      this.#parts.log.info({ channel, subject }, send.isProbe ? 'receiver reached' : 'notification sent');
    else this.#parts.log.warn({ channel, subject, peer: send.via, reason: error }, 'notification failed');
    // Only admins may see the reason, which names the receiver.
    if (typeof error === 'string') this.#parts.setbacks.failed({ kind: 'channel', key: channel }, '');
    else if (!send.isProbe) this.#parts.setbacks.succeeded({ kind: 'channel', key: channel });
    this.#perform(settleSend(this.#state, send, error, performance.now()));
  }

  async #record(record: ToldRecord): Promise<void> {
    try {
      await this.#parts.localPeer.command({ type: 'notify.told', ...record }, BY_KITH);
    } catch (err) {
      // The disk may be full. The next look tries again.
      this.#parts.log.debug({ err }, 'cannot record a notification');
    }
  }
}

/** Leaves out the facts that change on an idle host, and cause no alarm. */
function withoutGauges({ verdict, facts }: PeerStatus): unknown {
  return { ...facts, verdict, counter: 0, load: 0, memoryUsedMiB: 0 };
}
