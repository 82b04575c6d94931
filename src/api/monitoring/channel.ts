import type { Channel, Told } from '../../ledger/notifications/notify-types.ts';
import { describeTarget, type Target } from '../../lib/names/channel-url.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { Beat } from '../../interfaces/notifications.ts';

export type ChannelResource = {
  readonly id: string;
  /** The start of the id. */
  readonly name: string;
  readonly kind: Target['kind'];
  /** Holds no secrets. */
  readonly destination: string;
  /** `error` says why the sender gave up, or which recipients were refused. In the list, a heartbeat has its latest attempt here. */
  readonly last_message: {
    readonly title: string;
    readonly at: string;
    readonly error: string | null;
  } | null;
};

/** `error` is null if the test message was delivered. */
export type ChannelTestResource = ChannelResource & { readonly error: string | null };

export function channelName({ id }: Channel): string {
  return id.slice(0, 8);
}

export function channelResource(channel: Channel, target: Target, beat?: Beat): ChannelResource {
  return {
    id: channel.id,
    name: channelName(channel),
    kind: target.kind,
    destination: describeTarget(target),
    last_message: beat
      ? { title: 'Heartbeat', at: isoTime(beat.at), error: beat.error }
      : lastMessage(channel),
  };
}

/** The record of the latest message. */
export function lastTold({ told }: Channel): (Told & { readonly at: number }) | undefined {
  return [...told.values()].sort((a, b) => b.at - a.at).find(({ title }) => title !== null);
}

export function lastMessage(channel: Channel): ChannelResource['last_message'] {
  const last = lastTold(channel);
  return last?.title == null
    ? null
    : { title: last.title, at: isoTime(last.at), error: last.error ?? last.refused ?? null };
}
