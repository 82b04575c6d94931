import { eventEndpoints, eventsQuery } from '../../../src/api/endpoints/events.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { listEvents } from '../../../src/api/events/list-events.ts';
import { ENGINE_NAMES } from '../../../src/api/servers/engines.ts';
import { addonsOn } from '../../../src/data/databases/redis/extra-servers.ts';
import { ok } from '../api.ts';
import { route } from '../router.ts';
import { serversOf } from './followers.ts';

export const eventRoutes = [
  route(eventEndpoints.list, (request) => {
    const { app, type, limit, fold } = parseParams(eventsQuery, request.query());
    const filter = {
      app: app === undefined ? undefined : request.appNamed(app, 'view').id,
      type,
      limit: limit + 1,
      isFolded: fold === 'true',
    };
    const databases = new Map(
      serversOf(request).map(({ app: { id }, engine }) => [
        id,
        addonsOn(request.view(), ENGINE_NAMES[engine].provider, id),
      ]),
    );
    const events = listEvents(
      request.view(),
      request.api.outages.unrecorded(),
      request.caller,
      filter,
      Date.now(),
      databases,
    );
    return ok({ events: events.slice(0, limit), has_more: events.length > limit });
  }),
];
