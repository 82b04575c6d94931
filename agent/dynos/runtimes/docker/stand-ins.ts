import { mkdir, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ContainerInfo } from 'dockerode';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { isPresent } from '../../../lib/files/is-present.ts';
import type { DockerParts } from './parts.ts';

const VOLUME_FOLDER = /\/volumes\/[0-9a-f-]{36}\.[0-9a-f]{16}$/;

/**
 * The Engine reads a stopped container only if the sources of all its mounts exist. Days after its end, a volume may have
 * moved, and its launch file and hosts file are gone. Empty ones stand in while the Engine opens an archive. A missing
 * host folder gets none, because another dyno could take that for the real one.
 */
export function withStandIns(
  { dir, peer }: Pick<DockerParts, 'dir' | 'peer'>,
  { Mounts }: ContainerInfo,
  open: LeftFiles,
): LeftFiles {
  const isOwnFile = (source: string): boolean =>
    [join(dir, 'docker'), `/run/kith-${peer}`].some((folder) => isWithin(folder, source));
  const sources = Mounts.flatMap(({ Type, Source }) => (Type === 'bind' ? Source : []));
  return async (path, kind) => {
    await using made = new AsyncDisposableStack();
    for (const source of sources) {
      if (isPresent(source)) continue;
      if (VOLUME_FOLDER.test(source)) {
        await mkdir(source, { mode: 0o700 });
        made.defer(() => rmdir(source).catch(() => {}));
      } else if (isOwnFile(source)) {
        await mkdir(dirname(source), { recursive: true, mode: 0o700 });
        await writeFile(source, '', { flag: 'wx', mode: 0o600 });
        made.defer(() => rm(source, { force: true }));
      }
    }
    return await open(path, kind);
  };
}
