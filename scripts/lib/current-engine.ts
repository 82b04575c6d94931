/* The Docker Engine that a new user gets: a current version, which keeps its images in containerd. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readScript } from '../../outside/read-script.ts';
import { must, run } from './kith.ts';

/** `installed` is the host's own version, with its default image store. */
export type EngineKind = 'installed' | 'current';

export type EngineSetUp = {
  /** Goes before the first command in the Engine's private mount namespace. */
  readonly prefix: readonly string[];
  readonly dockerdFlags: readonly string[];
};

const PROGRAMS = join(import.meta.dirname, '..', '..', '.cache', 'current-engine');
const USE_PROGRAMS = readScript(import.meta.dirname, 'use-programs.sh');
const FETCH_MS = 900_000;

/** Downloads the current Engine's programs on first use. */
export async function setUpEngine(kind: EngineKind): Promise<EngineSetUp> {
  if (kind === 'installed') return { prefix: [], dockerdFlags: [] };
  if (!existsSync(PROGRAMS))
    must(await run(join(import.meta.dirname, 'current-engine.sh'), [PROGRAMS], { withinMs: FETCH_MS }));
  return {
    prefix: ['sh', '-c', USE_PROGRAMS, PROGRAMS],
    // This is the default since Docker 29.
    dockerdFlags: ['--feature', 'containerd-snapshotter=true'],
  };
}
