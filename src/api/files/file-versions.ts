import type { FileSourceResource, FoundFileResource } from './file-types.ts';
import { entryResource, type RawEntry } from './folder-page.ts';

/** What a search found in one source. The name of each entry is its whole path. */
export type Findings = {
  readonly source: FileSourceResource;
  readonly entries: readonly RawEntry[];
  /** The paths whose absence from `entries` proves that the source lacks them. */
  readonly checked: 'all' | ReadonlySet<string>;
};

export const VERSIONS_MAX = 200;

type Version = { readonly source: FileSourceResource; readonly entry: RawEntry };

/** By name, because an app that was installed again takes over from its destroyed namesake. */
export function volumeKey({ app, volume, host_folder: folder }: FileSourceResource): string {
  return folder ?? `${app.name}/${volume}`;
}

export function newestFirst(a: Pick<Findings, 'source'>, b: Pick<Findings, 'source'>): number {
  return (b.source.created_at ?? '').localeCompare(a.source.created_at ?? '', 'en');
}

/** Each version once, from the volume itself or else from its newest copy. Missing files come first. */
export function fileVersions(all: readonly Findings[]): readonly FoundFileResource[] {
  return [...Map.groupBy(all, ({ source }) => volumeKey(source)).values()]
    .flatMap(versionsInVolume)
    .sort(missingFirst);
}

export function missingFirst(a: FoundFileResource, b: FoundFileResource): number {
  return Number(a.state !== 'missing') - Number(b.state !== 'missing') || a.name.localeCompare(b.name, 'en');
}

/** The state of a version from a backup, given the entries that exist now. */
export function comparedWith(
  file: FoundFileResource,
  present: readonly RawEntry[],
): FoundFileResource['state'] {
  const now = present.map(entryResource).find(({ id }) => id === file.id);
  if (now === undefined) return 'missing';
  return now.type === file.type && now.bytes === file.bytes && now.modified_at === file.modified_at
    ? 'current'
    : 'changed';
}

function versionsInVolume(all: readonly Findings[]): readonly FoundFileResource[] {
  const live = all.find(({ source }) => source.kind === 'volume');
  const copies = all.filter((each) => each !== live).sort(newestFirst);
  const byPath = new Map<string, readonly Version[]>();
  for (const { source, entries } of live === undefined ? copies : [live, ...copies])
    for (const entry of entries) {
      const known = byPath.get(entry.name) ?? [];
      if (!known.some((each) => isSame(each.entry, entry)))
        byPath.set(entry.name, [...known, { source, entry }]);
    }
  return [...byPath].flatMap(([path, versions]) => {
    const isChecked = live === undefined || live.checked === 'all' || live.checked.has(path);
    const absence = isChecked ? 'missing' : 'unknown';
    const ofCopies = versions[0]?.source.kind === 'volume' ? 'changed' : absence;
    return versions.map(({ source, entry }) => ({
      ...entryResource(entry),
      state: source.kind === 'volume' ? 'current' : ofCopies,
      source,
      has_volume: live !== undefined,
    }));
  });
}

/** An archive has no size for the further names of a file. */
function isSame(a: RawEntry, b: RawEntry): boolean {
  const hasSizes = a.type === 'file' && a.bytes !== undefined && b.bytes !== undefined;
  return a.type === b.type && a.modifiedAt === b.modifiedAt && (!hasSizes || a.bytes === b.bytes);
}
