import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { ISOLATED_PATH, type IsolatedSpec, type VolumeMount } from '../../../../src/interfaces/runtime.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { GIVE_WAY } from '../../../../src/lib/limits/give-way.ts';

const GUARDED = readScript(import.meta.dirname, 'isolated.sh', { SCORE: GIVE_WAY.bulk.score });

/** Owns nothing else, and is low enough for an Engine that maps users. */
export const ISOLATED_UID = 65_533;
/** It yields the CPU to every dyno. */
export const ISOLATED_LIMITS = {
  cpuShares: GIVE_WAY.bulk.cpuShares,
  processes: 256,
  outputBytes: 64 * 1024,
} as const;

export type IsolatedPlace = AsyncDisposable & {
  readonly argv: readonly string[];
  readonly mounts: readonly VolumeMount[];
};

/**
 * Makes the script's /tmp and its account next to the spec's folder.
 * @param uid the user that gets the files. Null stands for the agent's user.
 */
export async function isolatedPlace(
  { folder, script, args }: IsolatedSpec,
  uid: number | null,
): Promise<IsolatedPlace> {
  const own = await mkdtemp(`${folder}.`);
  const [tmp, passwd, id] = [join(own, 'tmp'), join(own, 'passwd'), uid ?? process.getuid?.()];
  await mkdir(tmp);
  // PostgreSQL refuses a user without a name.
  await writeFile(passwd, `kith:x:${id}:${id}::/tmp:/bin/sh\n`);
  await chmod(passwd, 0o644);
  if (mayChangeOwners()) {
    await run('chown', ['-hR', '--', `+${id}`, folder, tmp], UNTIL_STUCK);
  }
  return {
    argv: ['/bin/sh', '-c', GUARDED, 'sh', script, ...args],
    mounts: [
      { source: folder, path: ISOLATED_PATH },
      { source: tmp, path: '/tmp' },
      { source: passwd, path: '/etc/passwd', isReadOnly: true },
    ],
    [Symbol.asyncDispose]: () => rm(own, { recursive: true, force: true, maxRetries: 3 }),
  };
}
