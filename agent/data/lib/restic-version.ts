import { run, RunError } from '../../../outside/run.ts';

/** Ubuntu 22.04 has 0.12.1. Earlier versions lack `--ignore-ctime` and progress without a terminal. */
const VERSION_MIN = 12;
const ANSWER_MS = 30_000;

/** 14 for restic 0.14, and 100 for 1.0. Null if this host has no usable restic. */
export async function resticVersion(): Promise<number | null> {
  try {
    const stdout = await run('restic', ['version'], { withinMs: ANSWER_MS });
    const [, major, minor] = /^restic (\d+)\.(\d+)/.exec(stdout) ?? [];
    const version = Number(major) * 100 + Number(minor);
    return version >= VERSION_MIN ? version : null;
  } catch (error) {
    // A host that is only overloaded must not switch to archives.
    if (error instanceof RunError && error.tag === 'timeout') throw error;
    return null;
  }
}
