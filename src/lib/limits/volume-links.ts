import { isWithin } from './mount-paths.ts';

type Linked = { readonly links?: readonly string[] | undefined; readonly createdAt: number };
type Mount = { readonly path: string; readonly volume: Linked | null };
type Listed = Linked & { readonly mount: { readonly type: string; readonly path: string } | null };

/**
 * The links that a dyno with these mounts gets. A link inside a mount would replace that volume's own file, and one
 * above a mount would redirect it. If an app has replaced a link with a new database, the later volume has the rows.
 */
export function activeLinks({ links = [], createdAt }: Linked, mounted: readonly Mount[]): readonly string[] {
  const isTaken = (link: string, { path, volume }: Mount): boolean =>
    isWithin(path, link) ||
    isWithin(link, path) ||
    (volume !== null && volume.createdAt > createdAt && volume.links?.includes(link) === true);
  return links.filter((link) => !mounted.some((other) => isTaken(link, other)));
}

/** Leaves each of an app's volumes only its active links, so that copies elsewhere can be created in any order. */
export function withActiveLinks<T extends Listed>(volumes: readonly T[]): readonly T[] {
  return volumes.map((each) => {
    const mounted = volumes.flatMap((volume) =>
      volume.mount !== null && volume.mount.type === each.mount?.type ? { ...volume.mount, volume } : [],
    );
    return each.links === undefined ? each : { ...each, links: activeLinks(each, mounted) };
  });
}
