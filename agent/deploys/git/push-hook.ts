import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { createInterface } from 'node:readline';
import { readScript } from '../../../outside/read-script.ts';
import type { Quarantine } from './git-process.ts';

/** A received push that awaits the agent's verdict. */
export type Push = {
  readonly quarantine: Quarantine;
  readonly updates: readonly RefUpdate[];
  readonly isAtomic: boolean;
};
export type RefUpdate = { readonly old: string; readonly new: string; readonly ref: string };

const CAPABILITIES_BYTES_MAX = 1_024;
const HOOK = readScript(import.meta.dirname, 'push-hook.sh');

/** Writes the hook into a folder for `core.hooksPath`. */
export async function writeHooks(dir: string): Promise<void> {
  await mkdir(dir, { recursive: true, mode: 0o700 });
  const path = join(dir, 'pre-receive');
  await writeFile(path, HOOK);
  await chmod(path, 0o755);
}

/** Git does not tell the hook about `--atomic`. The request has it among the capabilities, which follow its first NUL. */
export function watchForAtomic(): {
  readonly see: (chunk: Buffer) => void;
  readonly isAtomic: () => boolean;
} {
  let capabilities = '';
  return {
    see(chunk): void {
      const at = capabilities === '' ? chunk.indexOf(0) : 0;
      if (at >= 0)
        capabilities += chunk.toString('latin1', at, at + CAPABILITIES_BYTES_MAX - capabilities.length);
    },
    isAtomic: () => ` ${capabilities.slice(1)}`.includes(' atomic'),
  };
}

/** Reads the hook's report. Returns null if the push had no ref updates or was interrupted. */
export async function readPush(socket: Duplex, isAtomic: () => boolean): Promise<Push | null> {
  const lines: string[] = [];
  try {
    for await (const line of createInterface({ input: socket, terminal: false })) {
      // An empty line ends the list of refs. The second line (the alternates) may also be empty.
      if (line === '' && lines.length >= 2) {
        const [objects = '', alternates = '', ...updates] = lines;
        return {
          quarantine: { objects, alternates },
          updates: updates.map(parseUpdate),
          isAtomic: isAtomic(),
        };
      }
      lines.push(line);
    }
  } catch {
    // The socket failed because git died. Treat that as the end of input.
    return null;
  }
  return null;
}

function parseUpdate(line: string): RefUpdate {
  const [old = '', commit = '', ...ref] = line.split(' ');
  return { old, new: commit, ref: ref.join(' ') };
}
