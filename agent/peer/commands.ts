import { randomUUID } from 'node:crypto';
import { PlatformError, type ErrorRecord } from '../../src/errors.ts';
import type { OpId } from '../../src/ids.ts';
import type { Command, CommandContext, CommandResult } from '../../src/ledger/command.ts';
import type { DiskWatch } from './disks/disk-watch.ts';
import type { PeerLoop } from './peer-loop.ts';

/** Longer than the state machine's waits combined: first for an unresponsive home peer, then for late ops. */
const ANSWER_MS = 20_000;

type Waiting = { readonly settle: (result: CommandResult) => void; readonly timer: NodeJS.Timeout };

function cannotStore({ type }: Command, { message }: Error): ErrorRecord {
  return {
    code: 'disk_full',
    message: `Cannot write "${type}": this peer's storage is failing`,
    hint: `${message}. Check the host's disk. The write may still be applied once the problem is fixed`,
  };
}

/** Tracks pending commands until the state machine answers them or they time out. */
export class Commands {
  readonly #disk: DiskWatch | null;
  readonly #waiting = new Map<string, Waiting>();

  /** @param disk checked for free space before each write; if null, only store errors are detected */
  constructor(disk: DiskWatch | null = null) {
    this.#disk = disk;
  }

  /** Throws PlatformError. Resolves with the ops that hold the result. */
  async run(loop: PeerLoop, command: Command, context: CommandContext): Promise<readonly OpId[]> {
    const full = (await this.#disk?.look()) ?? null;
    if (full !== null) throw PlatformError.fromRecord(full);
    const { storeError } = loop;
    if (storeError !== null) throw PlatformError.fromRecord(cannotStore(command, storeError));
    const id = randomUUID();
    return await new Promise((resolve, reject) => {
      const settle = (result: CommandResult): void => {
        clearTimeout(timer);
        stopWatching();
        this.#waiting.delete(id);
        if (result.ok) resolve(result.ops);
        else reject(PlatformError.fromRecord(result.error));
      };
      const message = `The write "${command.type}" was not confirmed in time`;
      const late = {
        code: 'timeout',
        message,
        hint: 'It may still be applied. Check before you retry',
      } as const;
      const timer = setTimeout(() => settle({ ok: false, error: late }), ANSWER_MS);
      // Report a disk failure immediately instead of waiting for the timeout.
      const stopWatching = loop.changes.listen(() => {
        if (loop.storeError !== null) settle({ ok: false, error: cannotStore(command, loop.storeError) });
      });
      this.#waiting.set(id, { settle, timer });
      loop.dispatch({ tag: 'command', id, command, context });
    });
  }

  answer(id: string, result: CommandResult): void {
    this.#waiting.get(id)?.settle(result);
  }
}
