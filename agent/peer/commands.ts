import { randomUUID } from 'node:crypto';
import { PlatformError, type ErrorRecord } from '../../src/errors.ts';
import type { Command, CommandResult } from '../../src/ledger/command.ts';
import type { DiskWatch } from './disks/disk-watch.ts';
import type { PeerLoop } from './peer-loop.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { freesRoom } from '../../src/ledger/frees-room.ts';

/** Longer than the state machine's waits combined: first for an unresponsive home peer, then for late ops. */
const ANSWER_MS = 20_000;

function cannotStore({ type }: Command, { message }: Error): ErrorRecord {
  return {
    code: 'disk_full',
    message: `Cannot write "${type}": this host's storage is failing`,
    hint: `${message}. Check the host's disk. The write may still be applied once the problem is fixed`,
  };
}

/** Returns a function that gives the state machine a command, and waits for its answer. Each call first checks the disk. */
export function openCommands(loop: PeerLoop, disk: DiskWatch): LocalPeer['command'] {
  const waiting = new Map<string, (result: CommandResult) => void>();
  loop.perform('answer', ({ id, result }) => waiting.get(id)?.(result));
  return async (command, context) => {
    const full = await disk.look();
    // The caller deletes files meanwhile, which makes room for the op: see `agent/lib/record-deletion.ts`.
    const awaitsRoom = freesRoom(command) && (disk.isFull || full === null);
    if (!awaitsRoom && full !== null) throw PlatformError.fromRecord(full);
    if (!awaitsRoom && loop.storeError !== null)
      throw PlatformError.fromRecord(cannotStore(command, loop.storeError));
    const id = randomUUID();
    const { promise: answer, resolve: settle } = Promise.withResolvers<CommandResult>();
    const late = (): ErrorRecord =>
      loop.storeError === null ? unconfirmed(command) : cannotStore(command, loop.storeError);
    using _ = setTimeout(() => settle({ ok: false, error: late() }), ANSWER_MS);
    // Report a disk failure immediately instead of waiting for the timeout.
    const stopWatching = loop.changes.listen(() => {
      if (!awaitsRoom && loop.storeError !== null)
        settle({ ok: false, error: cannotStore(command, loop.storeError) });
    });
    waiting.set(id, settle);
    try {
      loop.dispatch({ tag: 'command', id, command, context });
      const result = await answer;
      if (!result.ok) throw PlatformError.fromRecord(result.error);
      return result.ops;
    } finally {
      stopWatching();
      waiting.delete(id);
    }
  };
}

function unconfirmed({ type }: Command): ErrorRecord {
  const message = `The write "${type}" was not confirmed in time`;
  return { code: 'timeout', message, hint: 'It may still be applied. Check before you retry' };
}
