/* Mounts a volume at a folder in which running dynos have written files. */
import { dynoCopyId, restoreCommand } from '../../../src/api/data/ended-data.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { findFileSource } from '../../../src/api/files/file-sources.ts';
import { mayKeepOn } from '../../../src/dynos/containers/plan-declared.ts';
import { messageOf } from '../../../src/errors.ts';
import type { PeerId, ProcessType, VolumeId } from '../../../src/ids.ts';
import type { Writer } from '../../../src/interfaces/unkept-files.ts';
import { declaredVolumes, hasKithsName } from '../../../src/ledger/volumes/declared-volume.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { mustSuitType } from '../../../src/ledger/volumes/mount-rules.ts';
import { sharesFrom } from '../../../src/ledger/volumes/shares.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { listSome } from '../../../src/lib/text/list-some.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import type { ApiRequest } from '../api.ts';
import { presentOf } from './read-access.ts';
import { inView } from './in-view.ts';
import { endedDataOf } from './unkept-data.ts';
import { mustStrandNoFiles } from '../../../src/outcomes/declared-files.ts';

type Mount = { readonly type: string; readonly path: string };

/** Below the time for which clients wait for an answer. The host finishes the copy by itself. */
const KEPT_MS = 15_000;
const READY_MS = 5_000;

/** @returns the volume that is then mounted, and what the user should know about the files that were at its path */
export async function mountVolumeAt(
  request: ApiRequest,
  volume: Volume,
  mount: Mount,
): Promise<{ readonly id: VolumeId; readonly warnings: readonly string[] }> {
  const app = request.app();
  const made = declaredVolumes(app, mount.type).find(
    (each) => each.id !== volume.id && each.mount?.path === mount.path && hasKithsName(each),
  );
  if (made === undefined) return { id: volume.id, warnings: await mountOverFiles(request, volume, mount) };
  const [ref, { name }] = [{ app: app.id, volume: made.id }, volume];
  const files = `the files at "${visibleText(mount.path)}"`;
  const isUsed = isInUse(request, volume);
  // The volume with the files takes the empty one's name, which saves a copy.
  if (!isUsed && (await isEmpty(request, volume))) {
    await request.command({ type: 'volume.rename', ...ref, name, replaces: volume.id });
    await inView(request, READY_MS, () => request.app().volumes.get(made.id)?.name === name);
    const warnings = [`The volume has ${files}, and replaces "${made.name}", whose backups keep that name.`];
    if (writerOf(made) !== writerOf(volume)) warnings.push(movedLine(request, volume, writerOf(made)));
    return { id: made.id, warnings };
  }
  const volumes = new Map(app.volumes).set(made.id, { ...made, mount: null });
  mustSuitType(request.view(), { ...app, volumes }, volume, { ...mount, isShare: false });
  await request.command({ type: 'volume.mount', ...ref, mount: null });
  const place = { process: mount.type, path: mount.path };
  await request.command({ type: 'volume.mount', app: app.id, volume: volume.id, mount: place });
  const why = isUsed ? 'it is in use' : 'it already has files';
  const warning = `The volume does not get ${files}, because ${why}. They stay in "${made.name}", which is now unmounted.`;
  return { id: volume.id, warnings: [warning] };
}

/**
 * An empty volume takes the files of the only dyno that has any there. Otherwise they go to the trash, because Kith
 * never merges or overwrites files unasked.
 * @returns what the user should know about those files
 */
async function mountOverFiles(request: ApiRequest, volume: Volume, mount: Mount): Promise<readonly string[]> {
  const { type, path } = mount;
  const { unkept } = request.api;
  const [app, began] = [request.app(), performance.now()];
  const isNew = volume.mount?.type !== type || volume.mount.path !== path;
  const isChange = isNew && suits(request, volume, mount);
  const writers = isChange ? await unkept.hide(app.id, type, path) : [];
  const obstacle = writers.length === 0 ? null : await giveFiles(request, volume, mount, writers);
  if (isChange) {
    // The volume may just have moved to the files.
    const host = writerOf(mustFindVolume(request.app(), volume.id));
    const what = `Cannot mount "${volume.name}" from another host`;
    mustStrandNoFiles(request.view(), request.peers(), { app: request.app(), type }, host, what);
  }
  await request.command({
    type: 'volume.mount',
    app: app.id,
    volume: volume.id,
    mount: { process: type, path },
  });
  if (!isNew) return [];
  const names = listSome(writers.map(({ index }) => `${type}.${index}`));
  const files = `the files that ${names} wrote in "${visibleText(path)}"`;
  const lines: string[] = [];
  if (obstacle !== null) lines.push(`The volume does not get ${files}, because ${obstacle}.`);
  else if (writers[0] !== undefined) {
    const isKept = await unlessLate(unkept.untilKept(writers[0].peer, volume.id), KEPT_MS).catch(messageOf);
    if (isKept === undefined) lines.push(`The volume has ${files}.`);
    else if (isKept === 'late') lines.push(`The volume gets ${files}, before the next dyno starts.`);
    else lines.push(isKept);
    if (writers[0].peer !== writerOf(volume)) lines.push(movedLine(request, volume, writers[0].peer));
  }
  const ending = await endedDataOf(request, request.app(), performance.now() - began, type);
  const taken = obstacle === null ? writers.map(({ dyno }) => dynoCopyId(dyno)) : [];
  // Until the volume has them, the forecast for that dyno still has these files.
  const told = ending.filter(({ copy, state }) => state !== 'pending' || !taken.includes(copy ?? ''));
  const untold = (obstacle === null ? [] : writers).filter(({ dyno }) =>
    told.every(({ copy }) => copy !== dynoCopyId(dyno)),
  );
  return [
    ...lines,
    ...told.flatMap((each) => each.lines),
    ...(ending.length > 0 ? [] : untold).map(
      ({ dyno }) =>
        `They go to the trash. To get them back: ${restoreCommand(dynoCopyId(dyno), app.name, volume.name)}`,
    ),
  ];
}

function movedLine(request: ApiRequest, volume: Volume, to: PeerId): string {
  const [now, before] = [to, writerOf(volume)].map((peer) => peerRef(request.view(), peer).name);
  return `For that it has moved to ${now}. To move it back: kith volumes:move ${volume.name} --peer ${before} -a ${request.app().name}`;
}

/** @returns why the volume cannot take the files, or null once their host has the order */
async function giveFiles(
  request: ApiRequest,
  volume: Volume,
  { type, path }: Mount,
  [writer, ...others]: readonly Writer[],
): Promise<string | null> {
  if (writer === undefined || others.length > 0) return 'Kith cannot merge the files of several dynos';
  const { api } = request;
  const ref = { app: request.app().id, volume: volume.id };
  const latest = (): Volume => mustFindVolume(request.app(), volume.id);
  try {
    if (!(await isEmpty(request, volume))) return 'it already has files';
    if (isInUse(request, volume)) return 'it is in use';
    if (writerOf(volume) !== writer.peer) {
      if (!mayMove(request, volume, type, writer.peer)) return 'it is on another host';
      await api.volumes.move(ref, writer.peer);
      await inView(
        request,
        READY_MS,
        () => writerOf(latest()) === writer.peer && latest().ready && latest().hold === null,
      );
    }
    const data = { folder: path, databases: [], isWhole: true };
    const parts = [{ volume: volume.id, copy: latest().place.copy, path, data }];
    await api.unkept.keep(writer.peer, { app: ref.app, dyno: writer.dyno, type, parts });
    return null;
  } catch (err) {
    api.log.info({ ...ref, err }, "failed to give a dyno's files to a volume");
    return `that failed (${messageOf(err)})`;
  }
}

/** The command itself refuses a bad mount, with the ledger of the app's home peer. */
function suits(request: ApiRequest, volume: Volume, mount: Mount): boolean {
  try {
    mustSuitType(request.view(), request.app(), volume, { ...mount, isShare: false });
    return true;
  } catch {
    return false;
  }
}

function isInUse(request: ApiRequest, { id, mount }: Volume): boolean {
  return mount !== null || sharesFrom(request.view(), request.app().id, id).length > 0;
}

async function isEmpty(request: ApiRequest, { id }: Volume): Promise<boolean> {
  const source = findFileSource(request.view(), presentOf(request), `volume.${id}`);
  return (
    source !== undefined &&
    (await request.api.fileBrowser.list(source, { path: '', search: '', after: '' })).total === 0
  );
}

/** The type's other volumes and its pin say where it must run. */
function mayMove(request: ApiRequest, moved: Volume, type: string, to: PeerId): boolean {
  // A volume is created on this peer by default. Any other was chosen, by the user or for its larger disk.
  return (
    writerOf(moved) === request.api.localPeer.self &&
    mayKeepOn(request.view(), request.app(), type as ProcessType, to)
  );
}
