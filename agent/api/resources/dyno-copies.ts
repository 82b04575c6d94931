/* Brings the data of an ended dyno from the trash into volumes. */
import { randomBytes, randomUUID } from 'node:crypto';
import { describeData, lossLines, restoreCommand } from '../../../src/api/data/ended-data.ts';
import { holderOf, planKeep, unusedName, whyUnkeepable } from '../../../src/api/data/unkept.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { type DiskSource, partSource } from '../../../src/api/files/file-sources.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, ProcessType, VolumeId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { DiskCopy } from '../../../src/ledger/backups/copy-types.ts';
import { currentSlug } from '../../../src/ledger/releases/current-release.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { mustSuitType } from '../../../src/ledger/volumes/mount-rules.ts';
import { mountedBy } from '../../../src/ledger/volumes/shares.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { type DynoCopyName, parseDynoCopy } from '../../../src/lib/names/dyno-copy.ts';
import type { TrashedData } from '../../../src/lib/reports/unkept-data.ts';
import type { ApiRequest } from '../api.ts';
import { restoreFiles } from './files.ts';
import { inView } from './in-view.ts';
import { endedDataOf } from './unkept-data.ts';
import { mustStrandNoFiles } from '../../../src/outcomes/declared-files.ts';

type Part = TrashedData['kept'][number];
type Place = { readonly app: string; readonly name: string };
type Restore = { readonly request: ApiRequest; readonly id: string; readonly source: DiskSource };

const READY_MS = 10_000;
/** A restore goes on after its client has left, and a repeat would mount a second volume over the first. */
const restoring = new Set<AppId>();

/**
 * Without `into`, each folder of the copy gets a new volume, which is mounted once all are filled. That overwrites
 * nothing: what the running dynos have at those paths goes to the trash in turn.
 * @param path begins with the name of a part
 */
export async function restoreDynoCopy(
  request: ApiRequest,
  { id, folder, trashed }: DiskCopy,
  source: DiskSource,
  { into, path }: { readonly into: Place | null; readonly path: string | null },
): Promise<readonly string[]> {
  const [restore, name] = [{ request, id, source }, parseDynoCopy(folder)];
  if (name === null || trashed === undefined) throw refusal(id, 'its note is damaged', toRead(id));
  const losses = lossLines(source.name, trashed, false);
  if (trashed.kept.length === 0) throw refusal(id, 'it has no files', losses.join(' '));
  const [first, ...rest] = path?.split('/') ?? [];
  const parts = trashed.kept.filter(({ part }) => part === (first ?? part));
  if (parts.length === 0) throw refusal(id, `it has no folder "${first}"`, toChoose(trashed.kept));
  const type = heirOf(source.app, name);
  if (into !== null) return overwrite(restore, parts, type, into, rest.join('/') || null);
  const app = request.appNamed(source.app.id, 'operate');
  const held = parts.flatMap((part) => {
    const volume = holderOf(app, type, part);
    return volume === undefined ? [] : { part, volume };
  });
  const hints = held.map(({ part, volume }) =>
    fitsInto(volume, part)
      ? `The volume "${volume.name}" is in the place of ${describeData([part])}. To replace its files, which then go to the trash: ${restoreCommand(id, app.name, volume.name)}`
      : `The volume "${volume.name}" is mounted above ${describeData([part])}. ${toRead(id)}`,
  );
  const free = parts.filter((part) => held.every((each) => each.part !== part));
  if (free.length === 0) throw refusal(id, 'that would overwrite a volume', hints.join('\n'));
  if (restoring.has(app.id)) throw busy(id, app);
  restoring.add(app.id);
  const lines = await intoNewVolumes(restore, free, type).finally(() => restoring.delete(app.id));
  return [...lines, ...hints, ...losses];
}

/** A one-off dyno's files are of use to the app's own dynos. */
function heirOf({ formation }: App, { type, isOneOff }: DynoCopyName): string {
  const types: readonly string[] = formation
    .values()
    .map((each) => each.type)
    .filter((each) => each !== 'release')
    .toArray();
  return !isOneOff || types.includes(type) ? type : types.includes('web') ? 'web' : (types[0] ?? 'web');
}

function fitsInto({ mount, links = [] }: Volume, { folder, isWhole }: Part): boolean {
  return mount?.path === folder || (!isWhole && links.length > 0);
}

async function overwrite(
  { request, id, source }: Restore,
  parts: readonly Part[],
  type: string,
  into: Place,
  path: string | null,
): Promise<readonly string[]> {
  const app = request.appNamed(into.app, 'operate');
  const volume = mustFindVolume(app, into.name);
  const own = parts.filter((part) => holderOf(app, type, part)?.id === volume.id && fitsInto(volume, part));
  const [part, other] = own.length > 0 ? own : parts;
  if (part === undefined || other !== undefined) throw refusal(id, 'it has several folders', toChoose(parts));
  const warnings = new Set<string>();
  for (const each of path !== null || part.isWhole ? [path] : part.databases) {
    const { body } = await restoreFiles(request, partSource(source, part.part), { path: each, into });
    for (const warning of body.warnings) warnings.add(warning);
  }
  const left = parts.filter((each) => each !== part);
  if (left.length > 0)
    warnings.add(
      `The copy also has ${describeData(left)}. To get that back: ${restoreCommand(id, source.app.name)}`,
    );
  return [...warnings];
}

async function intoNewVolumes(
  { request, id, source }: Restore,
  parts: readonly Part[],
  type: string,
): Promise<readonly string[]> {
  const app = (): App => request.appNamed(source.app.id, 'operate');
  const plans = planKeep(unusedName(app(), type), parts, currentSlug(app())?.format ?? 'slug');
  const mounted = mountedBy(request.view(), app(), type).flatMap(({ volume }) => volume ?? []);
  const obstacle = whyUnkeepable(plans, mounted.length, []);
  if (obstacle !== null) throw refusal(id, obstacle, toChoose(parts));
  // All volumes of a dyno are on one host.
  const peer = mounted.map(writerOf)[0] ?? app().pins.get(type as ProcessType)?.peer ?? source.peer;
  mustStrandNoFiles(request.view(), request.peers(), { app: app(), type }, peer, `Cannot restore ${id}`);
  const made = plans.map((plan) => ({ ...plan, volume: randomUUID() as VolumeId }));
  const ref = { app: app().id };
  try {
    for (const [at, { name, links, path, volume }] of made.entries()) {
      const place = { peer, copy: randomBytes(8).toString('hex') };
      await request.command({ type: 'volume.create', ...ref, volume, name, place, links });
      const isReady = (): boolean =>
        app().volumes.get(volume)?.ready === true && app().volumes.get(volume)?.hold === null;
      await inView(request, READY_MS, isReady);
      mustSuitType(request.view(), app(), mustFindVolume(app(), volume), { type, path, isShare: false });
      const into = { ...ref, name: volume };
      await restoreFiles(request, partSource(source, parts[at]?.part ?? ''), { path: null, into });
      await inView(request, READY_MS, isReady);
    }
    // Another host may have served a repeat.
    if (parts.some((part) => holderOf(app(), type, part) !== undefined)) throw busy(id, app());
  } catch (error) {
    // They have nothing that the copy lacks.
    for (const { volume } of made)
      await request.command({ type: 'volume.destroy', ...ref, volume }).catch((err: unknown) => {
        request.api.log.warn({ err, volume }, 'cannot destroy the volume of a failed restore');
      });
    throw error;
  }
  const began = performance.now();
  for (const { volume, path } of made)
    await request.command({ type: 'volume.mount', ...ref, volume, mount: { process: type, path } });
  const ending = await endedDataOf(request, app(), performance.now() - began, type);
  return ending.flatMap(({ dyno, copy, lines }) =>
    copy === null
      ? lines
      : `What ${dyno} has written outside a volume meanwhile is not merged. It goes to the trash as ${copy}`,
  );
}

function busy(id: string, { name }: App): PlatformError {
  const hint = `It goes on by itself. To see its volume, run \`kith volumes -a ${name}\``;
  return refusal(id, `another restore into "${name}" has begun`, hint);
}

function toRead(id: string): string {
  return `To get its files, run \`kith backups:download ${id} -o files.tar.zst\``;
}

function toChoose(parts: readonly Part[]): string {
  return `Choose one with ${parts.map(({ part }) => `--path ${part}`).join(' or ')}`;
}

function refusal(id: string, why: string, hint: string): PlatformError {
  return new PlatformError('conflict', `Cannot restore ${id}: ${why}`, { hint });
}
