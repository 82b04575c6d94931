import { PlatformError } from '../../errors.ts';
import { allowNetwork } from '../cluster/decide-network.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { allChannels } from './all-channels.ts';

const CHANNELS_MAX = 10;

export function addChannel(
  fold: Fold,
  { channel, url, past, network, isHeartbeat = false }: CommandOf<'notify.add'>,
): readonly OpDraft[] {
  const { view } = fold;
  const allowing =
    network === undefined ? [] : allowNetwork(fold, { type: 'network.allow', network, isAllowed: true });
  if (allChannels(view).has(channel)) return allowing;
  if (allChannels(view).size >= CHANNELS_MAX) {
    throw new PlatformError(
      'invalid_params',
      `A cluster can have at most ${CHANNELS_MAX} notification channels`,
      {
        hint: 'See `kith notify`, and remove one with `kith notify:remove CHANNEL`',
      },
    );
  }
  if (isHeartbeat) return [...allowing, { parents: [], body: { kind: 'notify.heartbeat', channel, url } }];
  return [...allowing, { parents: [], body: { kind: 'notify.add', channel, url, past } }];
}

export function removeChannel(
  { view, state }: Fold,
  { channel }: CommandOf<'notify.remove'>,
): readonly OpDraft[] {
  if (!allChannels(view).has(channel)) return [];
  return [{ parents: headsOf(state.channels.get(channel)?.added), body: { kind: 'notify.remove', channel } }];
}

export function recordTold(
  { view }: Fold,
  { channel, subject, told }: CommandOf<'notify.told'>,
): readonly OpDraft[] {
  const found = view.channels.get(channel);
  if (found === undefined || (found.told.get(subject)?.serial ?? 0) >= told.serial) return [];
  return [{ parents: [], body: { kind: 'notify.told', channel, subject, told } }];
}
