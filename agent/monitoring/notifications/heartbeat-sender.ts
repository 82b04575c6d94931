import { failureText } from '../../../src/monitoring/notifications/step-notifier.ts';
import { z } from 'zod';
import type { PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Beat, Heartbeats } from '../../../src/interfaces/notifications.ts';
import {
  HEARTBEAT_MS,
  heartbeatRoutes,
  sendsHeartbeats,
} from '../../../src/monitoring/notifications/heartbeats.ts';
import type { ChoreForEach } from '../../lib/chores/chore-types.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import type { Courier } from './courier.ts';
import { sendersAmong } from '../../../src/monitoring/notifications/senders.ts';

/** Short because a user is waiting. */
const ANSWER_MS = 1_500;
/** The monitor gets none of this. */
const BEAT = { id: '', event: 'heartbeat', title: '', text: '', isProblem: false };

const beatsService: PeerService<object, Readonly<Record<string, Beat>>> = {
  name: 'heartbeats',
  request: z.object({}),
  reply: z.record(z.string(), z.object({ at: z.number(), error: z.string().nullable() })),
};

type Parts = { readonly localPeer: LocalPeer; readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'> };

/** Performs what src/monitoring/notifications/heartbeats.ts decides. */
export class HeartbeatSender implements Heartbeats {
  readonly #parts: Parts;
  readonly #courier: Courier;
  readonly #beats = new Map<string, Beat & { readonly via: PeerId }>();

  constructor(parts: Parts, courier: Courier) {
    this.#parts = parts;
    this.#courier = courier;
    serve(parts.mesh, beatsService, () => Object.fromEntries(this.#beats));
  }

  async latest(): Promise<Readonly<Record<string, Beat>>> {
    const { localPeer, mesh } = this.#parts;
    const [sender = localPeer.self] = sendersAmong(localPeer.peers());
    if (sender === localPeer.self) return Object.fromEntries(this.#beats);
    return await askPeer(mesh, sender, beatsService, {}, { withinMs: ANSWER_MS }).catch(() => ({}));
  }

  chore(clusterNews: () => readonly unknown[]): ChoreForEach<string> {
    return {
      name: 'send heartbeats',
      watch: () => (this.#parts.localPeer.view().heartbeats === undefined ? [] : clusterNews()),
      due: () => this.#due(),
      workOf: (key) => ({ kind: 'channel', key }),
      everyMs: HEARTBEAT_MS,
      retry: { firstMs: HEARTBEAT_MS / 2, maxMs: HEARTBEAT_MS },
      cancels: true,
      run: (channel, signal) => this.#beat(channel, signal),
    };
  }

  #due(): readonly string[] {
    const { localPeer } = this.#parts;
    const view = localPeer.view();
    const { heartbeats } = view;
    const due =
      heartbeats !== undefined &&
      localPeer.twins().copyOf === null &&
      sendsHeartbeats(view, localPeer.peers(), localPeer.self)
        ? [...heartbeats.keys()]
        : [];
    for (const channel of this.#beats.keys()) if (!due.includes(channel)) this.#beats.delete(channel);
    return due;
  }

  async #beat(channel: string, signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    let via = this.#beats.get(channel)?.via ?? localPeer.self;
    let error: string | null = null;
    for (via of heartbeatRoutes(sendersAmong(localPeer.peers()), via)) {
      signal.throwIfAborted();
      const failure = await this.#courier.send(via, channel, BEAT);
      error = failure === null ? null : (error ?? failureText(failure));
      if (error === null) break;
    }
    this.#beats.set(channel, { at: Date.now(), error, via });
    if (error !== null) throw new Error(error);
  }
}
