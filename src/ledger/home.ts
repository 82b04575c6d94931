/*
 * Commands that could conflict take turns at one peer, their home. The home is the first live peer in rendezvous order
 * for the command's key: usually the app id, or the requested name or hostname. An admission's key is its invite, so
 * that an invite admits one peer. Some commands, such as token changes and peer removals, have no home.
 *
 * The home makes conflicts rare, but it is not a leader. If it does not respond within 3 s, the sender tries the next
 * peer, and finally writes without a turn (`src/peer/commands-part.ts`).
 */

import type { PeerId } from '../ids.ts';
import type { CommandEntry } from './area.ts';
import { COMMANDS } from './areas.ts';
import { digest } from './codec.ts';
import type { Command } from './command.ts';
import type { View } from './view.ts';

/**
 * Ranks peers as the home for a key. The same set of peers always gives the same order, and adding or removing a peer
 * changes the home of few keys.
 * @see Thaler & Ravishankar 1998, rendezvous hashing
 */
export function rendezvousOrder(key: string, peers: readonly PeerId[]): PeerId[] {
  return peers
    .map((peer) => ({ peer, score: digest(`${key}\n${peer}`) }))
    .sort((a, b) => (a.score < b.score ? 1 : a.score > b.score ? -1 : 0))
    .map(({ peer }) => peer);
}

/** The key that selects a command's home peer, or null if the command needs no turn. */
export function homeKey(view: View, command: Command): string | null {
  return (COMMANDS[command.type] as CommandEntry<Command>).home(command, view);
}
