import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';
import type { DynoSpec } from '../../../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../../../src/interfaces/slug-files.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import type { CgroupFiles } from '../keeper/protocol.ts';
import { ownVolumes } from '../lib/volumes.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import type { Cgroups } from './cgroups.ts';
import { dynoFiles, makeDynoFiles, removeDynoFiles, type DynoFiles } from './dyno-files.ts';
import { leftoverDirs } from './dynos-dir.ts';
import type { Sandbox } from './sandbox.ts';
import type { SlugStore } from './slug-store.ts';
import type { Users } from './users.ts';
import { placeVolumes, volumeUid } from './volumes.ts';
import { dynoShares } from '../../../../src/lib/limits/give-way.ts';

export type ProcessParts = {
  /** The peer's data directory. */ readonly dir: string;
  /** Hash of the data directory. Identifies the keeper in the environment of dynos without a namespace. */
  readonly owner: string;
  readonly dynosDir: string;
  readonly sandbox: Sandbox;
  readonly cgroups: Cgroups | null;
  readonly slugs: SlugStore;
  readonly users: Users | null;
};

/** Manages each dyno's user, files and cgroup on this host. */
export class DynoPlaces {
  readonly #parts: ProcessParts;
  readonly #inTurn = oneAtATime();

  constructor(parts: ProcessParts) {
    this.#parts = parts;
  }

  filesOf(dyno: string): DynoFiles {
    return dynoFiles(join(this.#parts.dynosDir, mustBePathPart(dyno)));
  }

  /** Returns the owner of the dyno's volume, or else a new uid. Null if this peer cannot switch users. */
  async userFor({ volumes }: DynoSpec, taken: ReadonlySet<number>): Promise<number | null> {
    const { users } = this.#parts;
    if (users === null) {
      // A volume that was last mounted in a container belongs to the container's user.
      if (mayChangeOwners()) await ownVolumes(volumes, process.getuid?.() ?? 0, true, process.getgid?.());
      return null;
    }
    if (volumes.length === 0) return users.take(taken);
    // Serialized, so that two dynos mounting a new volume at the same time get the same user.
    return await this.#inTurn(async () => {
      const uid = (await volumeUid(volumes)) ?? users.take(taken);
      await ownVolumes(volumes, uid);
      return uid;
    });
  }

  /** The caller must call `remove` even if this fails partway. */
  async make(
    { dyno, slug, volumes, size, rank }: DynoSpec,
    uid: number | null,
  ): Promise<{ files: DynoFiles; cgroup: CgroupFiles | null }> {
    const { sandbox, cgroups, slugs } = this.#parts;
    const files = this.filesOf(dyno);
    const fillApp = async (dest: string): Promise<void> => {
      await slugs.copyTo(mustBeSlug(slug), dest);
      await placeVolumes(volumes, dest, sandbox, uid);
    };
    await makeDynoFiles(files, { hostname: dyno, uid, fillApp });
    return {
      files,
      cgroup: (await cgroups?.make(dyno, { ...size, cpuShares: dynoShares(size, rank) })) ?? null,
    };
  }

  async remove(dyno: string): Promise<void> {
    await removeDynoFiles(this.filesOf(dyno));
    await this.#parts.cgroups?.remove(dyno);
  }

  /**
   * Finds files and cgroups of dynos not in `kept`. Returns a cleanup function, which can run while new dynos start.
   */
  async findLeftovers(kept: ReadonlySet<string>): Promise<() => Promise<void>> {
    const { dir, owner, cgroups } = this.#parts;
    const groups = (await cgroups?.leftovers(kept)) ?? [];
    const paths = await leftoverDirs(dir, owner, kept);
    return async () => {
      for (const dyno of groups) await cgroups?.remove(dyno);
      for (const path of paths) await rm(path, { recursive: true, force: true });
    };
  }
}

/** Rejects releases that can run only in containers. */
export function mustBeSlug(slug: SlugFiles): SlugFiles {
  const hint = 'Use a host with Docker. `kith peers` shows the runtime of each host';
  const refusal = (message: string): PlatformError => new PlatformError('unavailable', message, { hint });
  if (slug.format !== 'slug')
    throw refusal('Cannot run a container image: this host runs dynos as processes');
  if (slug.root !== undefined) throw refusal('Cannot run this app: its stack runs in containers only');
  for (const { id } of [slug, ...slug.layers]) mustBePathPart(id);
  return slug;
}

/** Ids become directory names, so they must not allow path traversal. */
function mustBePathPart(id: string): string {
  if (/^[A-Za-z0-9_-][A-Za-z0-9._-]{0,199}$/.test(id)) return id;
  throw new PlatformError(
    'bad_request',
    `Cannot use "${id}" as an id: expected letters, digits, "." and "-"`,
  );
}
