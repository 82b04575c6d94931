import type { Logger } from 'pino';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { ToldRecord } from '../../src/ledger/notifications/notify-types.ts';
import { isRehearsal } from '../../src/ledger/safeguards/standing.ts';
import {
  LOOK_EVERY_MS,
  NEW_NOTIFIER,
  settleSend,
  stepNotifier,
} from '../../src/notifications/step-notifier.ts';
import type { NotifierEffect, NotifierState, Send } from '../../src/notifications/step-notifier.ts';
import type { Step } from '../../src/step.ts';
import { Tasks } from '../lib/waiting/tasks.ts';
import type { Courier } from './courier.ts';
import { RoutineDoctor } from './routine-doctor.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';
import { alarmsIn } from '../../src/problems/alarms.ts';
import type { OwnSight } from '../../src/problems/sight.ts';

/** Performs what `stepNotifier` decides. Disposing waits for deliveries and their records, so a restart repeats nothing. */
export class Notifier implements AsyncDisposable {
  readonly #localPeer: LocalPeer;
  readonly #courier: Courier;
  readonly #sight: () => OwnSight;
  readonly #setbacks: Setbacks;
  readonly #doctor: RoutineDoctor;
  readonly #log: Logger;
  readonly #tasks: Tasks;
  readonly #timer: NodeJS.Timeout;
  #state = NEW_NOTIFIER;

  constructor(
    localPeer: LocalPeer,
    courier: Courier,
    sight: () => OwnSight,
    setbacks: Setbacks,
    log: Logger,
  ) {
    this.#localPeer = localPeer;
    this.#courier = courier;
    this.#sight = sight;
    this.#setbacks = setbacks;
    this.#doctor = new RoutineDoctor(localPeer, sight);
    this.#log = log;
    this.#tasks = new Tasks(log);
    this.#timer = setInterval(
      () => this.#tasks.run('watch for trouble', async () => this.#look()),
      LOOK_EVERY_MS,
    ).unref();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#tasks.settled();
  }

  #look(): void {
    const localPeer = this.#localPeer;
    // The copy of a data directory has left the mesh, so all other hosts look down.
    if (localPeer.twins().copyOf !== null) return;
    const view = localPeer.view();
    if (isRehearsal(view)) return;
    const { channels } = view;
    const statuses = localPeer.peers();
    if (channels.size === 0 || this.#state.senderSince === null) this.#doctor.forget();
    else this.#tasks.run('run the doctor', () => this.#doctor.refreshIfDue());
    const alarms = channels.size === 0 ? [] : alarmsIn(this.#sight(), this.#doctor.diagnosis);
    const separate = this.#courier.separateChannels();
    this.#perform(
      stepNotifier(
        this.#state,
        { self: localPeer.self, statuses, channels, alarms, separate },
        performance.now(),
      ),
    );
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
    const error = await this.#courier.send(send.via, channel, send.message, send.isProbe);
    if (error === null)
      this.#log.info({ channel, subject }, send.isProbe ? 'receiver reached' : 'notification sent');
    else this.#log.warn({ channel, subject, peer: send.via, reason: error }, 'notification failed');
    // Only admins may see the reason, which names the receiver.
    if (error !== null) this.#setbacks.failed({ kind: 'channel', key: channel }, '');
    else if (!send.isProbe) this.#setbacks.succeeded({ kind: 'channel', key: channel });
    this.#perform(settleSend(this.#state, send, error, performance.now()));
  }

  async #record(record: ToldRecord): Promise<void> {
    try {
      await this.#localPeer.command({ type: 'notify.told', ...record }, { user: 'kith', request: null });
    } catch (err) {
      // The disk may be full. The next look tries again.
      this.#log.debug({ err }, 'cannot record a notification');
    }
  }
}
