import { appRef } from '../../../src/api/app.ts';
import { imageResource } from '../../../src/api/deploys/image.ts';
import type {
  ImageUpdateResource,
  PointJobResource,
  RestorePointResource,
  UpdateInfoResource,
  UpdateResource,
} from '../../../src/api/updates/update.ts';
import type { CatalogueEntryResource } from '../../../src/api/install.ts';
import { slugIdOf } from '../../../src/api/deploys/slug.ts';
import { releaseUuid } from '../../../src/lib/names/uuids.ts';
import type { ReleaseId } from '../../../src/ids.ts';
import { imageVersion } from '../../../src/ledger/images/image-version.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { runningImage } from '../../../src/ledger/images/running-image.ts';
import { RUNNING_STAGES, type RestorePoint } from '../../../src/ledger/restore-points/point-types.ts';
import { findPoint, newestFirst, unfinishedIn } from '../../../src/ledger/restore-points/points.ts';
import { cautionsFor, obstacleTo, pointsAmong, usesData } from '../../../src/api/updates/point-data.ts';
import { findSnapshot } from '../../../src/api/updates/point-snapshots.ts';
import {
  entryVersion,
  hasEntryChanged,
  type InstalledEntry,
} from '../../../src/api/updates/entry-version.ts';
import { revisionOf, type Subject } from '../../../src/api/updates/subjects.ts';
import type { Api } from '../api.ts';
import { readCatalogue } from '../installs/catalogue.ts';
import { openSource } from '../projects/sealed-source.ts';
import { KEEPS_POINTS } from '../../../src/previous-release.ts';

export async function entryOf({ project }: Subject): Promise<CatalogueEntryResource | undefined> {
  return project?.entry == null
    ? undefined
    : (await readCatalogue()).find(({ name }) => name === project.entry);
}

export async function presentUpdate(api: Api, subject: Subject): Promise<UpdateResource> {
  const { name, apps, project } = subject;
  const entry = project?.entry ?? null;
  const known = await entryOf(subject);
  const changed =
    known !== undefined && project !== null && hasEntryChanged(project, installedEntry(api, subject), known);
  const images = apps.flatMap((app) => presentImage(api, app));
  return {
    name,
    type: entry !== null ? 'catalogue' : project !== null ? 'project' : 'app',
    apps: apps.map(appRef),
    available: changed || images.some(({ status }) => status === 'available'),
    entry: entry === null ? null : { name: entry, changed },
    images,
  };
}

/** @param isWhole false if the reader cannot see some of the project's apps, which the points would name */
export async function presentInfo(api: Api, subject: Subject, isWhole = true): Promise<UpdateInfoResource> {
  const { localPeer } = api;
  const apps = isWhole ? subject.apps : [];
  const points = pointsAmong(apps);
  return {
    ...(await presentUpdate(api, subject)),
    ...KEEPS_POINTS,
    has_data: subject.apps.some(usesData),
    revision: revisionOf(localPeer.view(), subject)?.id ?? null,
    points: points.map((point) => presentPoint(api, apps, point)),
    unfinished: unfinishedIn(points)?.id ?? null,
    job: presentJob(apps),
    cautions: [...new Set(cautionsFor(localPeer.view(), apps))],
  };
}

function installedEntry({ localPeer }: Api, subject: Subject): InstalledEntry | null {
  const sealed = revisionOf(localPeer.view(), subject)?.source;
  if (subject.project === null || sealed == null) return null;
  const { compose_files, files } = openSource(localPeer, subject.project.id, sealed);
  const [own = '', ...edits] = compose_files.map((path) => files[path]?.content ?? '');
  return { version: entryVersion(own), isEdited: edits.some((text) => text.trim() !== '') };
}

function presentJob(apps: readonly App[]): PointJobResource | null {
  const jobs = apps.flatMap(({ restorePoints }) => restorePoints?.job ?? []).sort(newestFirst);
  // The ops that end a job arrive app by app.
  const job = jobs.find(({ stage }) => RUNNING_STAGES.includes(stage)) ?? jobs[0];
  return job === undefined ? null : { id: job.id, reason: job.reason, stage: job.stage, error: job.error };
}

function presentImage({ tagChecks }: Api, app: App): readonly ImageUpdateResource[] {
  const slug = runningImage(app);
  if (slug === null) return [];
  const { image, digest, auto_update, back_up_first, save_point } = imageResource(app);
  const architecture = slug.isOneArch !== true ? null : slug.arch === 'arm64' ? 'arm64' : 'amd64';
  return [
    {
      app: appRef(app),
      image,
      digest,
      version: imageVersion(slug.origin),
      architecture,
      auto_update,
      back_up_first,
      save_point,
      ...tagChecks.newsOf(app),
    },
  ];
}

function presentPoint({ localPeer }: Api, apps: readonly App[], point: RestorePoint): RestorePointResource {
  const { id, reason, outcome, to, user, revision } = point;
  const shares = apps.flatMap((app) => {
    const share = findPoint(app, id);
    return share === undefined ? [] : { ...share, app };
  });
  const files = shares.flatMap(({ app, volumes, databases }) => [
    ...databases,
    ...volumes.flatMap(({ run }) => findSnapshot(localPeer.view(), run)?.file ?? []),
    ...volumes.flatMap(({ backup }) => (backup === null ? [] : (app.backups.get(backup) ?? []))),
  ]);
  return {
    id,
    reason,
    outcome,
    to,
    user,
    revision,
    created_at: isoTime(point.at),
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    releases: shares.flatMap(({ app, release }) => (release === null ? [] : presentRelease(app, release))),
    obstacle: obstacleTo(localPeer.view(), localPeer.peers(), apps, point),
  };
}

function presentRelease(app: App, id: ReleaseId): RestorePointResource['releases'][number] {
  const { label = id, slug = null } = app.releases.get(id) ?? {};
  return {
    app: appRef(app),
    id,
    label,
    uuid: releaseUuid(id),
    ...(slug && { slug: slugIdOf(slug) }),
    ...(slug?.origin && { image_version: imageVersion(slug.origin) }),
  };
}
