import { readFile } from 'node:fs/promises';
import type { Container, ContainerCreateOptions } from 'dockerode';
import { PlatformError } from '../../../../src/errors.ts';
import { mayBeFolder } from '../../../../src/dynos/folders/folder-paths.ts';
import { parseMounts, type Mount } from '../../../../src/dynos/folders/mount-table.ts';
import { isOtherMount, type Found } from '../../../../src/dynos/folders/sighting.ts';
import type { DynoSpec } from '../../../../src/interfaces/runtime.ts';
import { privilegesOf, type PrivilegeOf } from '../../../../src/ledger/containers/privileges.ts';
import { unlessGone, within } from '../../../lib/docker/engine.ts';
import { bind } from './bind.ts';
import { LABEL } from './labels.ts';
import { ownContainers } from './own-containers.ts';
import type { DockerParts } from './parts.ts';

const ASK_MS_MAX = 30_000;
const STOP_SECONDS = 10;

type FolderMount = PrivilegeOf<'folder'> & { readonly found: Found };

/** Adds a dyno's host folders, each checked just now. Unlike `Binds`, `Mounts` never creates or relabels a source. */
export async function withFolders(
  options: ContainerCreateOptions,
  spec: DynoSpec,
  { folders }: Pick<DockerParts, 'folders'>,
): Promise<ContainerCreateOptions> {
  const mounts: FolderMount[] = [];
  for (const wanted of privilegesOf(spec.container, 'folder')) {
    if (folders === undefined) throw new PlatformError('unavailable', 'This host has no folders');
    const found = await folders.mustFind(wanted.name);
    if (!mayBeFolder(found.place.realPath, wanted.readonly ? 'read' : 'write'))
      throw new PlatformError(
        'forbidden',
        `The folder "${wanted.name}" belongs to the system. Mount it read-only`,
      );
    mounts.push({ ...wanted, found });
  }
  if (mounts.length === 0) return options;
  const { Mounts = [], Tmpfs = {} } = options.HostConfig ?? {};
  return {
    ...options,
    Labels: { ...options.Labels, [LABEL.folders]: JSON.stringify(mounts) },
    HostConfig: {
      ...options.HostConfig,
      Tmpfs: Object.fromEntries(
        Object.entries(Tmpfs).filter(([at]) => mounts.every(({ path }) => path !== at)),
      ),
      Mounts: [
        ...Mounts,
        ...mounts.map(({ found, path, readonly }) => bind(found.place.realPath, path, readonly)),
      ],
    },
  };
}

/** The Engine looks up each path again at the start. By then, a mount may have gone or a link may have replaced it. */
export async function mustHaveItsFolders(
  container: Container,
  spec: Pick<DynoSpec, 'container'>,
  { folders, log }: Pick<DockerParts, 'folders' | 'log'>,
): Promise<void> {
  if (privilegesOf(spec.container, 'folder').length === 0) return;
  const { State, Config } = await within(ASK_MS_MAX, 'a request to inspect a dyno', container.inspect());
  const table = await readFile(`/proc/${State.Pid}/mountinfo`, 'utf8').then(parseMounts, (err: unknown) => {
    if (State.Running) log.warn({ dyno: Config.Labels[LABEL.name], err }, "could not read a dyno's mounts");
    return [];
  });
  try {
    for (const mount of mountsOf(Config.Labels))
      if (await hasChanged(mount, table, folders))
        throw new PlatformError('unavailable', `The folder "${mount.name}" changed while the dyno started`);
  } catch (error) {
    await within(ASK_MS_MAX, 'a request to kill a dyno', unlessGone(container.kill()));
    throw error;
  }
}

/**
 * The table lacks the mount if the program has ended, /proc hides it, or the path is a link in the image. A second look
 * at the host then decides. It misses only a change that was undone between the two looks.
 */
async function hasChanged(
  { name, path, found }: FolderMount,
  table: readonly Mount[],
  folders: DockerParts['folders'],
): Promise<boolean> {
  if (table.some(({ point }) => point === path)) return isOtherMount(table, path, found);
  return (await folders?.mustFind(name))?.mark !== found.mark;
}

/** Stops the dynos that still have an earlier mount of a folder. They restart as after any exit. */
export async function stopOutdated(parts: DockerParts, folder: string, { mark }: Found): Promise<void> {
  const stops: Promise<unknown>[] = [];
  for (const { Id, Labels } of await ownContainers(parts)) {
    if (Labels[LABEL.role] !== 'dyno') continue;
    if (!mountsOf(Labels).some(({ name, found }) => name === folder && found.mark !== mark)) continue;
    parts.log.info({ dyno: Labels[LABEL.name], app: Labels[LABEL.app], folder }, 'folder was mounted again');
    const stop = parts.engine.getContainer(Id).stop({ t: STOP_SECONDS });
    stops.push(within(ASK_MS_MAX, 'a request to stop a dyno', unlessGone(stop)));
  }
  await Promise.all(stops);
}

function mountsOf(labels: Readonly<Record<string, string>>): readonly FolderMount[] {
  return JSON.parse(labels[LABEL.folders] || '[]') as readonly FolderMount[];
}
