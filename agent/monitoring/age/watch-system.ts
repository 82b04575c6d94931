import { z } from 'zod';
import { replaceFile } from '../../../outside/replace.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { View } from '../../../src/ledger/view.ts';
import {
  changedSystem,
  nextSystemRecord,
  parseSystem,
  type SystemRecord,
} from '../../../src/monitoring/problems/checks/changed-system.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { readOrEmpty } from '../../lib/files/disk.ts';

type Parts = {
  readonly path: string;
  readonly chores: Chores;
  readonly view: () => View;
  readonly own: () => PeerFacts;
};

const LOOK_MS = 3_600_000;

/** Remembers the system that this host's process dynos run on. Returns the host's check for a changed one. */
export function watchSystem({ path, chores, view, own }: Parts): () => readonly Problem[] {
  let record: SystemRecord | null = null;
  chores.keep({
    name: "note the host's system",
    // A system can be upgraded under a running agent, so each start and crash causes a look.
    watch: () => [own().dynos.reduce((sum, { since }) => sum + since, 0)],
    isDue: () => own().disk?.trouble === undefined,
    everyMs: LOOK_MS,
    run: async () => {
      const system = parseSystem(await readOrEmpty('/etc/os-release'));
      if (system === null) return;
      record ??= parseRecord(await readOrEmpty(path));
      const next = nextSystemRecord(record, system, view(), own(), Date.now());
      if (next !== record) await replaceFile(path, JSON.stringify(next));
      record = next;
    },
  });
  return () => changedSystem(record, view(), own());
}

/** Null if the file is missing or damaged. */
function parseRecord(text: string): SystemRecord | null {
  const change = z.object({ from: z.string(), at: z.number(), slugs: z.array(z.string()) });
  try {
    return z.object({ system: z.string(), change: change.exactOptional() }).parse(JSON.parse(text));
  } catch {
    return null;
  }
}
