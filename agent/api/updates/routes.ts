import { mustBeAllowed } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { findProjects } from '../../../src/api/projects/find-projects.ts';
import type {
  PointJobResource,
  UpdateInfoResource,
  UpdateResource,
} from '../../../src/api/updates/update.ts';
import { updateEndpoints as endpoints } from '../../../src/api/endpoints/updates.ts';
import { isKithServer } from '../../../src/lib/databases/servers.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { isInTouch } from '../../../src/deploys/images/may-update.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { runningImage } from '../../../src/ledger/images/running-image.ts';
import type { PointJob, RestorePoint } from '../../../src/ledger/restore-points/point-types.ts';
import { POINT_ID_CHARS } from '../../../src/ledger/restore-points/points.ts';
import { hasDataToSave, planJob } from '../../../src/api/updates/plan-job.ts';
import type { Permission } from '../../../src/rights.ts';
import { obstacleTo, pointsAmong, pointToContinue, serversOf } from '../../../src/api/updates/point-data.ts';
import { subjectFor, type Subject } from '../../../src/api/updates/subjects.ts';
import { accepted, ok, type ApiRequest } from '../api.ts';
import { route } from '../router.ts';
import { entryOf, presentInfo, presentUpdate } from './present.ts';
import { reachesServers } from '../../../src/peer/updates/job-fence.ts';

export const updateRoutes = [
  route(endpoints.list, async (request) => ok(await list(request))),
  route(endpoints.info, async (request) => ok(await info(request))),
  route(endpoints.check, async (request) => ok(await check(request))),
  route(endpoints.save, async (request, { reason }) =>
    accepted(await start(request, { reason, to: null, staysStopped: false })),
  ),
  route(endpoints.goBack, async (request, body) => accepted(await goBack(request, body))),
  route(endpoints.settle, async (request, { outcome }) => {
    const { apps } = allowedSubject(request, 'deploy');
    const { id } = mustFindPoint(request, apps);
    await request.command({ type: 'point.settle', apps: apps.map((app) => app.id), id, outcome });
    return ok(await info(request));
  }),
];

/** Enough for a usual project to need one round, and few enough for a registry. */
const CHECKS_AT_ONCE = 6;

const hasImage = (app: App): boolean => runningImage(app) !== null;

function list(request: ApiRequest): Promise<readonly UpdateResource[]> {
  const { api } = request;
  const apps = request.visibleApps();
  api.tagChecks.refresh(apps.filter(hasImage));
  const projects = findProjects(request.view(), api.localPeer);
  const all = apps.filter(hasImage).map((app) => subjectFor(app, projects));
  const subjects = new Map(all.map((subject) => [subject.apps[0]?.id, subject]));
  return Promise.all(subjects.values().map((subject) => presentUpdate(api, visiblePart(request, subject))));
}

function info(request: ApiRequest): Promise<UpdateInfoResource> {
  const subject = subjectOf(request);
  const { apps } = visiblePart(request, subject);
  request.api.tagChecks.refresh(apps.filter(hasImage));
  return presentInfo(request.api, { ...subject, apps }, apps.length === subject.apps.length);
}

async function check(request: ApiRequest): Promise<UpdateInfoResource> {
  const { api, caller } = request;
  const queue = allowedSubject(request, 'deploy').apps.filter(hasImage).values();
  const work = async (): Promise<void> => {
    for (const app of queue) await api.tagChecks.check(app, caller.user);
  };
  await Promise.all(Array.from({ length: CHECKS_AT_ONCE }, work));
  return info(request);
}

function goBack(request: ApiRequest, body: BodyOf<typeof endpoints.goBack>): Promise<PointJobResource> {
  const [view, peers] = [request.view(), request.peers()];
  const { apps, name } = allowedSubject(request, 'operate');
  const point = mustFindPoint(request, apps);
  const obstacle =
    apps.every((app) => isInTouch(view, app, peers)) &&
    reachesServers(view, peers, serversOf(view, apps, request.api.localPeer))
      ? obstacleTo(view, peers, apps, point)
      : 'Its host or most other hosts are unreachable';
  if (obstacle !== null)
    throw new PlatformError('conflict', `"${name}" cannot go back to ${point.id}. ${obstacle}`, {
      hint: 'Nothing was changed. To restore single volumes, see `kith backups`',
    });
  return start(request, {
    reason: 'return',
    to: point.id,
    staysStopped: body.stay_stopped,
    ...(!body.backup && { isEmpty: true }),
  });
}

async function start(
  request: ApiRequest,
  asked: Pick<PointJob, 'reason' | 'to' | 'staysStopped' | 'isEmpty'>,
): Promise<PointJobResource> {
  const { caller } = request;
  const [view, subject, at] = [request.view(), allowedSubject(request, 'deploy'), Date.now()];
  const { apps } = subject;
  const caches = (await entryOf(subject))?.caches ?? [];
  for (const app of apps) if (hasDataToSave(view, app, caches)) mustBeAllowed(view, caller, 'operate', app);
  if (apps.some(isKithServer))
    throw new PlatformError(
      'invalid_params',
      `"${subject.name}" is a database server, which has no restore points`,
      {
        hint: 'Back up the apps that use it',
      },
    );
  const earlier = pointToContinue(apps, at);
  const reason = earlier?.reason === asked.reason && earlier.to === asked.to ? 'retry' : asked.reason;
  const id = request.freshId('restore point').slice(0, POINT_ID_CHARS);
  await request.command(
    planJob(view, subject, { ...asked, id, reason, at, caches, user: caller.user }, request.api.localPeer),
  );
  return { id, reason, stage: 'preparing', error: null };
}

function subjectOf(request: ApiRequest): Subject {
  const app = request.app();
  return subjectFor(app, app.group === null ? [] : findProjects(request.view(), request.api.localPeer));
}

function visiblePart(request: ApiRequest, subject: Subject): Subject {
  return {
    ...subject,
    apps: subject.apps.filter((app) => request.isAllowed('view', app)),
  };
}

/** The path has named one app, but a change concerns all of the project's. */
function allowedSubject(request: ApiRequest, permission: Permission): Subject {
  const subject = subjectOf(request);
  for (const app of subject.apps) request.mustBeAllowed(permission, app);
  return subject;
}

function mustFindPoint(request: ApiRequest, apps: readonly App[]): RestorePoint {
  const point = pointsAmong(apps).find(({ id }) => id === request.param('point'));
  if (point !== undefined) return point;
  throw notFound(
    'restore point',
    `Couldn't find the restore point "${request.param('point')}".`,
    `See \`kith updates -a ${request.app().name}\``,
  );
}
