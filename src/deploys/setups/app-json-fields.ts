import type { CheckResource } from '../../api/dynos/health-check.ts';
import { readAppJson } from '../builds/app-json.ts';
import { lackingAddons } from '../builds/heroku-push.ts';
import { kithPath } from './api-calls.ts';
import { describeApp, type Description } from './describe-app.ts';
import { jobOf, withoutEmpty } from './read-kith.ts';
import type { SetupReader } from './setup-types.ts';
import { secretFinder, secretNote, withoutSecrets, type HasSecret } from './without-secrets.ts';

export type Fields = Readonly<Record<string, unknown>>;
type Written = { readonly fields: Fields; readonly notes: readonly string[] };

/** The app.json of a running app, without secrets. Of `before`, it keeps all that the app does not contradict. */
export async function appJsonFields(api: SetupReader, app: string, before: Fields = {}): Promise<Written> {
  const { setup, config, notes } = await describeApp(api, app);
  const hasSecret = secretFinder(config);
  const safe = withoutSecrets(setup.kith, hasSecret);
  const code = await codeFields(api, app, hasSecret, before);
  const { kith: _replaced, ...others } = before;
  return {
    fields: {
      ...others,
      ...withoutEmpty({ ...herokuFields(setup, before), ...code.fields }),
      kith: safe.kith,
    },
    notes: [...notes, ...safe.notes, ...code.notes],
  };
}

/** The entries of `env` and `addons` stay, because their defaults, descriptions and options cannot be read back. */
export function herokuFields(setup: Description['setup'], before: Fields): Fields {
  const wishes = readAppJson(JSON.stringify(before)).appJson?.addons ?? [];
  const attached = setup.addons.map(({ plan, as }) => ({ plan, name: as ?? '' }));
  // An add-on is new to the file if its wishes do as well with only the add-ons before it.
  const lackWith = (count: number): number => lackingAddons(attached.slice(0, count), wishes).length;
  const added = setup.addons.filter((_, at) => lackWith(at) === lackWith(at + 1));
  const env = Array.isArray(before['env']) ? {} : (before['env'] as Fields | undefined);
  return {
    stack: setup.stack,
    buildpacks: setup.buildpacks.map((url) => ({ url })),
    env: {
      ...env,
      ...Object.fromEntries(setup.env.map(({ key, required }) => [key, env?.[key] ?? { required }])),
    },
    addons: [...[before['addons'] ?? []].flat(), ...added.map(({ plan, as }) => ({ plan, as }))],
    formation: setup.formation,
  };
}

/** The jobs and checks that came with the deployed code, unless the file has its own. */
async function codeFields(
  api: SetupReader,
  app: string,
  hasSecret: HasSecret,
  before: Fields,
): Promise<Written> {
  const jobs = 'cron' in before ? [] : await api.get(`${kithPath(app)}/jobs`);
  const types = 'healthchecks' in before ? [] : await api.get(`${kithPath(app)}/health-checks`);
  const all = {
    cron: jobs.filter(({ source }) => source === 'app.json').map((job) => jobOf(job, 'allow')),
    healthchecks: Object.fromEntries(
      types
        .filter(({ source }) => source === 'app.json')
        .map(({ type, checks }) => [type, checks.map(dokkuCheck)]),
    ),
  };
  const unsafe = Object.entries(all).filter(([, value]) => hasSecret(value));
  return {
    fields: { ...all, ...Object.fromEntries(unsafe.map(([key]) => [key, null])) },
    notes: unsafe.map(([key]) => secretNote(`"${key}" of the deployed app.json`)),
  };
}

function dokkuCheck({ path, content, headers = {}, command, uptime, ...times }: CheckResource): Fields {
  return withoutEmpty({
    type: times.start_only ? 'startup' : 'liveness',
    path,
    content,
    httpHeaders: Object.entries(headers).map(([name, value]) => ({ name, value })),
    command,
    uptime,
    attempts: times.retries,
    wait: times.interval,
    timeout: times.timeout,
    initialDelay: times.start_period,
  });
}
