import { randomUUID } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { run, streamOutput } from '../../../../outside/run.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { IsolatedSpec } from '../../../../src/interfaces/runtime.ts';
import { dropCapabilities } from '../../../lib/processes/capabilities.ts';
import { ISOLATED_LIMITS, ISOLATED_UID, isolatedPlace } from '../lib/isolated.ts';
import { offlineArgs } from './bubblewrap.ts';
import type { Cgroups } from './cgroups.ts';
import { joinCgroups } from './join-cgroups.ts';
import { DEFAULT_PATH } from './launch.ts';
import type { Sandbox } from './sandbox.ts';
import { changeUser } from './users.ts';
import { MEMORY_HARD_FACTOR } from '../../../../src/lib/limits/out-of-memory.ts';

type Parts = { readonly sandbox: Pick<Sandbox, 'kind'>; readonly cgroups: Cgroups | null };

/** See `Runtime.runIsolated`. Like this runtime's dynos, the script uses the host's programs. */
export async function runInIsolatedSandbox(
  { sandbox, cgroups }: Parts,
  spec: IsolatedSpec,
  signal: AbortSignal,
): Promise<string> {
  if (sandbox.kind === 'none')
    throw new PlatformError('unavailable', 'The host needs bubblewrap or Docker to isolate the test');
  const uid = process.getuid?.() === 0 ? ISOLATED_UID : null;
  await using place = await isolatedPlace(spec, uid);
  const name = `isolated-${randomUUID()}`;
  try {
    const cgroup = await cgroups?.make(name, {
      ...ISOLATED_LIMITS,
      name,
      memoryMiB: spec.memoryMiB / MEMORY_HARD_FACTOR,
    });
    const limits = cgroups?.bounds('memory') === true ? [] : [`--data=${spec.memoryMiB * 1024 ** 2}`];
    const confined = [
      ...dropCapabilities(),
      ...joinCgroups(cgroup ?? null),
      'bwrap',
      ...offlineArgs(uid, place.mounts),
    ];
    const args = ['--core=0', ...limits, '--', ...confined, '--', ...changeUser(uid), ...place.argv];
    // The input stays open for as long as the script may run.
    const options = { env: { PATH: DEFAULT_PATH, HOME: '/tmp' }, input: new PassThrough(), signal };
    if (spec.output === undefined)
      return await run('prlimit', args, { ...options, bytesMax: ISOLATED_LIMITS.outputBytes });
    await pipeline(streamOutput('prlimit', args, options), spec.output, { end: false, signal });
    return '';
  } finally {
    await cgroups?.remove(name);
  }
}
