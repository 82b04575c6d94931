import { isDatabasePath } from '../../../../src/lib/limits/mount-paths.ts';
import { COPY_MS } from '../../data/volumes.ts';
import type { Context } from '../../line/context.ts';
import { printWarnings } from '../../print/print-warnings.ts';
import { markerOf } from '../compose/apply/marker.ts';
import { copyOfAddon, type CopiedAddon } from './copy-addons.ts';
import type { Pair } from './read-original.ts';

/**
 * Each database and volume is taken at one instant, while the original runs. Databases come first, so the files that
 * their rows name are there. A server from an image keeps its accounts, because the copy has the same vars.
 */
export async function copyData(
  { api, screen }: Context,
  pairs: readonly Pair[],
  addons: readonly CopiedAddon[],
  withData: boolean,
): Promise<void> {
  for (const copied of withData ? addons : []) {
    const { pair, name } = copied.owner;
    if (!copied.isBuiltIn) {
      screen.warn(`${name} of ${pair.name} starts empty, because Kith cannot dump ${copied.wish.plan}`);
      continue;
    }
    const path = `/kith/apps/${pair.name}/copy/addons/${await copyOfAddon(api, copied)}` as const;
    const load = await screen.progress(`Copying ${name} to ${screen.app(pair.name)}`, () =>
      api.post(path, { addon: copied.id }, { timeoutMs: COPY_MS }),
    );
    printWarnings(screen, load);
  }
  const volumes = pairs.flatMap((pair) =>
    Object.entries(pair.copied.kith.volumes ?? {})
      .filter(([name]) => withData || holdsProjectFiles(pair, name))
      .map(([name, { mount = '' }]) => ({
        pair,
        name,
        isDatabase: isDatabasePath(mount.replace(/^.*?:/, '')),
      })),
  );
  for (const { pair, name } of volumes.toSorted((a, b) => Number(b.isDatabase) - Number(a.isDatabase))) {
    const [app = pair.original.id, volume = name] = pair.copied.borrowed[name]?.split('/') ?? [];
    await screen.progress(`Copying the volume ${name} to ${screen.app(pair.name)}`, () =>
      api.post(`/kith/apps/${pair.name}/copy/volumes/${name}`, { app, volume }, { timeoutMs: COPY_MS }),
    );
  }
}

/** A folder of the project that no service writes to holds settings, without which the copy would not start. */
function holdsProjectFiles({ config }: Pair, volume: string): boolean {
  return markerOf(config)?.sources[volume]?.isWritten === false;
}
