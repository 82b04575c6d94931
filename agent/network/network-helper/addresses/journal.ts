import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileSync } from '../../../../outside/replace.ts';
import type { Settings } from './borrowed-settings.ts';
import type { Place } from './commands.ts';

/** What the next helper must undo if this one is killed. A reboot undoes it too, so the file is never flushed. */
export type Journal = { readonly places: readonly Place[]; readonly settings: Settings };

export function readJournal(dir: string): Journal {
  try {
    const { boot, ...journal } = JSON.parse(readFileSync(join(dir, 'undo.json'), 'utf8')) as Journal & {
      readonly boot: string;
    };
    if (boot === bootId()) return journal;
  } catch {
    // The first helper has no journal.
  }
  return { places: [], settings: {} };
}

export function writeJournal(dir: string, journal: Journal): void {
  try {
    replaceFileSync(join(dir, 'undo.json'), JSON.stringify({ boot: bootId(), ...journal }), {
      mode: 0o644,
      isExpendable: true,
    });
  } catch (error) {
    // A full disk must not keep an address from moving.
    console.error(String(error));
  }
}

function bootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8');
}
