import { ENGINES } from '../../../src/lib/databases/engines.ts';
import { eventEndpoints, eventsQuery } from '../../../src/api/endpoints/events.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { addonsOn } from '../../../src/data/databases/redis/extra-servers.ts';
import { ok, type ApiRequest } from '../api.ts';
import { route } from '../router.ts';
import { serversOf } from './followers.ts';
import { outputPermission } from '../server-output.ts';
import type { Failure } from '../../../src/interfaces/endings.ts';
import type { AppId } from '../../../src/ids.ts';
import { jobsIn } from '../../../src/ledger/jobs/jobs-of.ts';

export const eventRoutes = [
  route(eventEndpoints.list, async (request) => {
    const { app, type, limit, fold, since, until } = parseParams(eventsQuery, request.query());
    const { parseTimeRange } = await import('../../../src/lib/text/time-range.ts');
    const filter = {
      app: app === undefined ? undefined : request.appNamed(app, 'view').id,
      type,
      ...parseTimeRange({ since, until }, 'UTC', Date.now()),
      limit: limit + 1,
      isFolded: fold === 'true',
    };
    const databases = new Map(
      serversOf(request).map(({ app: { id }, engine }) => [
        id,
        addonsOn(request.view(), ENGINES[engine].provider, id),
      ]),
    );
    const { listEvents, needsIncidents } = await import('../../../src/api/events/list-events.ts');
    const [drafts, failures] = await Promise.all([
      needsIncidents(filter) ? request.api.incidents.drafts() : [],
      needsIncidents(filter) ? failuresOf(request, filter.app) : [],
    ]);
    const events = listEvents(
      request.view(),
      {
        ...request.api.outages.unrecorded(),
        drafts,
        failures: failures.map((each) => readable(request, each)),
      },
      request.caller,
      filter,
      Date.now(),
      databases,
    );
    return ok({ events: events.slice(0, limit), has_more: events.length > limit });
  }),
];

async function failuresOf({ api }: ApiRequest, app: AppId | undefined): Promise<readonly Failure[]> {
  const { unfinishedRuns } = await import('../../../src/monitoring/endings/unfinished-runs.ts');
  const jobs = jobsIn(api.localPeer.view()).filter((job) => job.app === (app ?? job.app));
  return [
    ...(await api.endings.failures(app ?? null)),
    ...unfinishedRuns(jobs, api.jobs.runsOf, api.localPeer.self),
  ];
}

function readable(request: ApiRequest, failure: Failure): Failure {
  const app = request.view().apps.get(failure.app);
  const mayRead = app !== undefined && outputPermission(request.view(), request.caller, app) !== null;
  return mayRead ? failure : { ...failure, lines: [], first: undefined };
}
