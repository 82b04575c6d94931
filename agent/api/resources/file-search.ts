import {
  type FileSource,
  mayBrowse,
  recordedSources,
  sourceOfCopy,
} from '../../../src/api/files/file-sources.ts';
import type { FileSearchResource, UnsearchedResource } from '../../../src/api/files/file-types.ts';
import { appsOfFolder } from '../../../src/api/data/folder.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { PROVIDER_VAR } from '../../../src/lib/databases/servers.ts';
import type { Search } from '../../../src/interfaces/file-browser.ts';
import type { DiskCopies } from '../../../src/interfaces/kept-data.ts';
import { COPIES_MAX, hasSingleFiles, idOfFolder } from '../../lib/files/disk-copies.ts';
import { closeSignal } from '../../lib/waiting/close-signal.ts';
import type { ApiRequest } from '../api.ts';
import { presentOf } from './read-access.ts';
import { searchWithFolders } from './folder-backups.ts';

type Survey = DiskCopies & { readonly sources: readonly FileSource[] };

/** The volumes and copies of the app in the query, or of all apps, newest first. Some may be closed to the caller. */
export async function surveySources(request: ApiRequest): Promise<Survey> {
  const { app } = request.query();
  const only = app === undefined ? null : request.appNamed(app, 'operate');
  const disks = await request.api.keptData.list({ all: true });
  const [view, present] = [request.view(), presentOf(request)];
  const sources = [
    ...recordedSources(view, present),
    ...disks.copies.flatMap((copy) => sourceOfCopy(view, present, copy) ?? []),
  ]
    // An app that was installed again also shows the data of its destroyed namesake.
    .filter(
      ({ app: owner, name }) =>
        only === null ||
        (owner === null ? appsOfFolder(view, name) : [owner]).some((each) => each.name === only.name),
    )
    .sort((a, b) => (b.at ?? 0) - (a.at ?? 0));
  return { ...disks, sources };
}

export async function searchSources(request: ApiRequest, search: Search): Promise<FileSearchResource> {
  const { api, caller, response } = request;
  const gone = closeSignal(response);
  const survey = await surveySources(request);
  const view = request.view();
  // The files of a database server are of no use singly.
  const wanted = survey.sources.filter(({ app, name }) =>
    app === null
      ? caller.role === 'admin' || appsOfFolder(view, name).some((each) => request.isAllowed('operate', each))
      : !app.config.has(PROVIDER_VAR) && request.isAllowed('operate', app),
  );
  const open = wanted.filter((source) => mayBrowse(view, caller, source));
  const found = await searchWithFolders(request, open, (some) => api.fileBrowser.search(some, search, gone));
  const copies = new Map(open.map((source) => [source.id, copyIdOf(source)]));
  const closed = wanted.length - open.length;
  const forbidden = `Only an admin can search ${closed} more ${closed === 1 ? 'copy' : 'copies'}`;
  return {
    ...found,
    files: found.files.map((file) => ({ ...file, copy: copies.get(file.source.id) })),
    unsearched: [
      ...found.unsearched,
      ...unlisted(request, survey),
      ...(closed > 0 ? [{ source: null, cause: 'forbidden', message: forbidden } as const] : []),
    ],
  };
}

function copyIdOf(source: FileSource): string | undefined {
  if (source.kind !== 'backup') return source.kind === 'volume' ? undefined : idOfFolder(source.folder);
  const { app, volume, copy } = source;
  // The id of a cluster's backup restores only the volumes that still exist.
  return volume === null || (app?.destroyed === false && app.volumes.has(volume)) ? copy.id : undefined;
}

function unlisted(request: ApiRequest, { copies, silent }: DiskCopies): readonly UnsearchedResource[] {
  const crowded = [...Map.groupBy(copies, ({ peer, folder }) => `${peer} ${hasSingleFiles(folder)}`).values()]
    .flatMap((group) => group[COPIES_MAX - 1] ?? [])
    .map(({ peer }) => peerRef(request.view(), peer).name);
  const reasons = new Map([
    ...crowded.map((name) => [name, `lists only its latest ${COPIES_MAX} copies`] as const),
    ...silent.map((name) => [name, 'does not answer'] as const),
  ]);
  return [...reasons].map(([name, reason]) => ({
    source: null,
    cause: 'failed',
    message: `Not fully searched: the trash and kept data on "${name}". That host ${reason}`,
  }));
}
