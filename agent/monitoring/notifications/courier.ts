import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { peerRef } from '../../../src/api/peer-names.ts';
import { explain } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Notifications } from '../../../src/interfaces/notifications.ts';
import { CHANNEL_URL_KEY, parseChannelUrl } from '../../../src/lib/names/channel-url.ts';
import { sendersAmong } from '../../../src/monitoring/notifications/senders.ts';
import {
  DELIVERY_MS_MAX,
  failureText,
  type Failure,
} from '../../../src/monitoring/notifications/step-notifier.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { deliver, probe } from './deliver.ts';
import type { Message } from '../../../src/monitoring/notifications/alarm.ts';
import { TOLD_CHARS_MAX } from '../../../src/ledger/notifications/notify-bodies.ts';
import { allChannels } from '../../../src/ledger/notifications/all-channels.ts';
import { failureForSender, READS_REFUSALS } from '../../../src/previous-release.ts';

const names = z.array(z.string()).exactOptional();

const notifyService: PeerService<
  {
    readonly channel: string;
    readonly message: Message;
    readonly isProbe?: boolean;
    readonly readsRefusals?: boolean;
  },
  Failure | null
> = {
  name: 'notify',
  request: z.object({
    channel: z.string(),
    message: z.object({
      id: z.string(),
      event: z.string(),
      title: z.string(),
      text: z.string(),
      isProblem: z.boolean(),
      apps: names,
      hosts: names,
      covers: names,
    }),
    isProbe: z.boolean().exactOptional(),
    readsRefusals: z.boolean().exactOptional(),
  }),
  reply: z.union([z.string(), z.object({ refused: z.string() })]).nullable(),
};

const RELAY_MS_MAX = DELIVERY_MS_MAX + 3_000;
/** A test tries no further peer after this long, because a user is waiting. */
const TEST_MS = 5_000;
const TEST = {
  event: 'test',
  title: 'Test message from Kith',
  text: 'This channel works.',
  isProblem: false,
};

type Parts = { readonly localPeer: LocalPeer; readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'> };

/** Delivers messages from this host or through another peer. */
export class Courier implements Notifications {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
    serve(parts.mesh, notifyService, async ({ channel, message, isProbe, readsRefusals }) => {
      const failure = await this.send(parts.localPeer.self, channel, message, isProbe);
      return failureForSender(failure, readsRefusals);
    });
  }

  /** Resolves with null if every recipient got the message. */
  async send(
    via: PeerId,
    channel: string,
    message: Message,
    isProbe: boolean = false,
  ): Promise<Failure | null> {
    const { localPeer, mesh } = this.#parts;
    const signal = AbortSignal.timeout(DELIVERY_MS_MAX);
    try {
      if (via !== localPeer.self)
        return await askPeer(
          mesh,
          via,
          notifyService,
          { channel, message, isProbe, ...READS_REFUSALS },
          { withinMs: RELAY_MS_MAX },
        );
      const view = localPeer.view();
      const sealed = allChannels(view).get(channel)?.url;
      if (sealed === undefined) return 'The host does not know this channel';
      const target = parseChannelUrl(localPeer.open('cluster', CHANNEL_URL_KEY, sealed));
      const letter = { ...message, cluster: view.clusterName, peer: peerRef(view, via).name };
      const rules = { allowed: view.allowedNetworks, trustsProxy: true };
      if (isProbe) return await probe(target, rules, signal).then(() => null);
      const refused = await deliver(target, letter, rules, signal);
      return refused === null ? null : { refused: plainLine(refused, TOLD_CHARS_MAX) };
    } catch (error) {
      return describeFailure(error, signal);
    }
  }

  async test(channel: string): Promise<string | null> {
    const { localPeer } = this.#parts;
    const message = { ...TEST, id: randomUUID() };
    const deadline = performance.now() + TEST_MS;
    let first: string | null = null;
    for (const via of new Set([localPeer.self, ...sendersAmong(localPeer.peers())])) {
      const failure = await this.send(via, channel, message);
      // Another peer would repeat the mail for those who have it.
      if (typeof failure !== 'string') return failure && failureText(failure);
      first ??= failure;
      if (performance.now() > deadline) break;
    }
    return first;
  }

  async testUrl(url: string, network: string): Promise<string | null> {
    const { localPeer } = this.#parts;
    const view = localPeer.view();
    const letter = {
      ...TEST,
      id: randomUUID(),
      cluster: view.clusterName,
      peer: peerRef(view, localPeer.self).name,
    };
    const rules = { allowed: [...view.allowedNetworks, network], trustsProxy: true };
    const signal = AbortSignal.timeout(DELIVERY_MS_MAX);
    try {
      const refused = await deliver(parseChannelUrl(url), letter, rules, signal);
      return refused === null ? null : failureText({ refused: plainLine(refused, TOLD_CHARS_MAX) });
    } catch (error) {
      return describeFailure(error, signal);
    }
  }
}

function describeFailure(error: unknown, { aborted }: AbortSignal): string {
  return aborted ? `No answer within ${DELIVERY_MS_MAX / 1_000} seconds` : plainLine(explain(error), 300);
}
