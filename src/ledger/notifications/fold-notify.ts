import type { OpId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import { isClosedUnknowingly } from './closed-unknowingly.ts';
import type { Channel, NotifyBody, Told } from './notify-types.ts';

type ToldBy = Told & { readonly at: number; readonly op: OpId };

/** Removal is permanent. Adding the URL again creates another channel. */
type ChannelState = {
  readonly added: Register<Pick<Channel, 'url' | 'past'>>;
  readonly told: ReadonlyMap<string, ToldBy>;
  readonly isRemoved: boolean;
  readonly isHeartbeat?: true;
};

export type ChannelsState = ReadonlyMap<string, ChannelState>;

const NEW: ChannelState = { added: [], told: new Map(), isRemoved: false };

export function applyNotify(state: ChannelsState, op: FoldOp, body: NotifyBody): ChannelsState {
  return new Map(state).set(body.channel, changed(state.get(body.channel) ?? NEW, op, body));
}

export function toChannels(
  state: ChannelsState,
  wantsHeartbeats: boolean = false,
): ReadonlyMap<string, Channel> {
  const channels = new Map<string, Channel>();
  for (const [id, { added, told, isRemoved, isHeartbeat = false }] of state) {
    if (isHeartbeat !== wantsHeartbeats) continue;
    if (!isRemoved && added[0] !== undefined) channels.set(id, { id, ...added[0].value, told });
  }
  return channels;
}

export function toHeartbeats(state: ChannelsState): { readonly heartbeats?: ReadonlyMap<string, Channel> } {
  const heartbeats = toChannels(state, true);
  return heartbeats.size === 0 ? {} : { heartbeats };
}

function changed(channel: ChannelState, op: FoldOp, body: NotifyBody): ChannelState {
  switch (body.kind) {
    case 'notify.add':
      return { ...channel, added: writtenBy(op, channel.added, { url: body.url, past: body.past }) };
    case 'notify.heartbeat':
      return {
        ...channel,
        isHeartbeat: true,
        added: writtenBy(op, channel.added, { url: body.url, past: [] }),
      };
    case 'notify.remove':
      return { ...channel, isRemoved: true };
    case 'notify.told': {
      if (isClosedUnknowingly(body)) return channel;
      const told = { ...body.told, at: op.hlc.ms, op: op.id };
      const other = channel.told.get(body.subject);
      if (other !== undefined && !beats(told, other)) return channel;
      return { ...channel, told: new Map(channel.told).set(body.subject, told) };
    }
    default:
      return assertNever(body);
  }
}

/** Both sides of a split may use the same serial. The message that arrived then wins. */
function beats(a: ToldBy, b: ToldBy): boolean {
  if (a.serial !== b.serial) return a.serial > b.serial;
  return (a.error === null) === (b.error === null) ? a.op > b.op : a.error === null;
}
