import { notFound, PlatformError } from '../../../src/errors.ts';
import { outputPermission } from '../server-output.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import type { LogFilter } from '../../../src/monitoring/logs/line.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { logSessionEndpoints } from '../../../src/api/endpoints/log-sessions.ts';
import type { LogSessionResource } from '../../../src/api/monitoring/log-session.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { streamLogs } from '../log-stream.ts';
import { reasonOf } from '../open-streams.ts';
import { route } from '../router.ts';
import type { LogSearchResource } from '../../../src/api/monitoring/log-search.ts';

export const logSessionRoutes = [
  route(logSessionEndpoints.create, create),
  route(logSessionEndpoints.read, read),
  route(logSessionEndpoints.search, search),
];

const LINES_DEFAULT = 100;
/** The API variant of Python's `heroku3`, which reads the log without saying what format it accepts. */
const HEROKU3_VARIANT = 'version=3.cedar-acm';

async function create(
  request: ApiRequest,
  { lines, tail, source, dyno, dyno_name, type }: BodyOf<typeof logSessionEndpoints.create>,
): Promise<Reply<LogSessionResource>> {
  const permission = outputPermission(request.view(), request.caller, request.app());
  const { session, secret } = request.api.logSessions.open({
    app: request.app().id,
    grant: request.grant(permission ?? 'view'),
    hidesOutput: permission === null,
    lines: lines ?? LINES_DEFAULT,
    tail: tail ?? false,
    filter: filterOf(source ?? undefined, dyno ?? processOf(type, dyno_name)),
    isPlain: request.message.headers.accept?.includes(HEROKU3_VARIANT) === true,
  });
  return created({
    id: session.id,
    logplex_url: `${request.baseUrl}/log-sessions/${secret}`,
    created_at: isoTime(session.createdAt),
    updated_at: isoTime(session.createdAt),
  });
}

/** A dyno's name is `web.1`, or `1` together with its type. */
function processOf(type: string | null | undefined, name: string | null | undefined): string | undefined {
  return type == null || name == null || name.includes('.') ? (name ?? type ?? undefined) : `${type}.${name}`;
}

async function search(request: ApiRequest): Promise<Reply<LogSearchResource>> {
  const { source, dyno } = request.query();
  const { searchLog } = await import('../search-log.ts');
  return ok(await searchLog(request, filterOf(source || undefined, dyno || undefined)));
}

function filterOf(source: string | undefined, process: string | undefined): LogFilter {
  if (source === undefined || source === 'app' || source === 'heroku') return { source, process };
  throw new PlatformError('invalid_params', `Invalid parameter "source": unknown log source "${source}"`, {
    hint: 'Use "app" or "heroku". To select "router" or "web.1", filter by dyno instead',
  });
}

async function read(request: ApiRequest): Promise<null> {
  const { api } = request;
  const reading = api.logSessions.read(request.param('secret'));
  if (reading === null) {
    throw notFound(
      'log_session',
      'Cannot read the log: this session has expired',
      'A session expires six minutes after its last use. Request the logs again',
    );
  }
  using watch = api.openStreams.watch(reading.session.grant);
  try {
    if (watch.signal.aborted) throw reasonOf(watch.signal);
    await streamLogs(request, reading.session, watch.signal);
  } finally {
    reading.release();
  }
  return null;
}
