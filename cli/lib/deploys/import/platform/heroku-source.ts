import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, CliError } from '../../../line/cli-error.ts';
import type { World } from '../../../line/world.ts';
import { postgresData } from '../postgres-data.ts';
import { redisData } from '../redis-data.ts';
import type { Source, SourceApp, SourceLimit } from '../source.ts';
import { freeze, thaw } from './freeze.ts';
import { herokuCode } from './heroku-code.ts';
import { herokuAccess } from './heroku-login.ts';
import { isFrozen } from './is-frozen.ts';
import { PlatformApi } from './platform-api.ts';
import { listApps, readPlatformApp, type PlatformApp } from './read-app.ts';
import * as shape from './resources.ts';
import { herokuLayout, layoutSettings } from './layout-settings.ts';

/** A dyno may keep working for 30 s after SIGTERM, and the API does not promise to list it meanwhile. */
const EXIT_SECONDS = 30;
const ENDED = ['crashed', 'idle', 'down', 'complete'];

export async function herokuSource(world: World): Promise<Source> {
  const api = new PlatformApi(await herokuAccess(world.env), world);
  return {
    label: api.access.label,
    listApps: (team) => listApps(api, team),
    readApp: (name) => readApp(api, name),
    freeze: (app) => freeze(api, app, ENDED).then(() => sleep(EXIT_SECONDS * world.pollMs)),
    isFrozen: (app) => isFrozen(api, app, ENDED),
    thaw: (app) => thaw(api, app),
  };
}

async function readApp(api: PlatformApi, name: string): Promise<SourceApp> {
  const read = await readPlatformApp(api, name, ({ service, url }) => {
    if (service !== 'heroku-postgresql' && service !== 'heroku-redis') return null;
    if (url === null)
      throw new CliError(`A ${service} add-on of "${name}" has no URL in its config vars`, {
        hint: `If it is new, run \`heroku addons:wait -a ${name}\`. If a rollback removed the URL, use \`heroku addons:attach\``,
      });
    return service === 'heroku-redis' ? redisData(url) : postgresData(url, api.world.env);
  });
  const { code, buildpacks } = await herokuCode(api, read);
  const webhooks = await webhookHosts(api, read);
  return {
    ...read.common,
    code,
    buildpacks,
    settings: [...read.common.settings, ...layoutSettings(herokuLayout(buildpacks, read.common.config))],
    limits: await limitsOf(api, read),
    unmatched: [...read.common.unmatched, ...unmatched(read, code.length > 0, webhooks)],
  };
}

/** A space is open if it trusts every address. Rules that the user may not read count as a limit. */
async function limitsOf(api: PlatformApi, { app }: PlatformApp): Promise<readonly SourceLimit[]> {
  if (app.internal_routing === true) return [{ rule: 'allow', what: 'Internal routing' }];
  if (app.space == null) return [];
  const { rules } = await api
    .get(`/spaces/${encodeURIComponent(app.space.name)}/inbound-ruleset`, shape.inboundRuleset)
    .catch((error: unknown) => {
      if (error instanceof ApiError) return { rules: [] };
      throw error;
    });
  const isOpen = rules.some(({ action, source }) => action === 'allow' && source === '0.0.0.0/0');
  return isOpen
    ? []
    : [{ rule: 'allow', what: `The list of trusted IP ranges of the space ${app.space.name}` }];
}

/** The rest of a URL may be a secret. Webhooks are only listed in the plan, so a refusal is ignored. */
async function webhookHosts(api: PlatformApi, { app }: PlatformApp): Promise<readonly string[]> {
  const webhooks = await api
    .get(`/apps/${app.id}/webhooks`, shape.webhook.array(), { variant: 'webhooks' })
    .catch((error: unknown) => {
      if (error instanceof ApiError) return [];
      throw error;
    });
  return [...new Set(webhooks.flatMap(({ url }) => URL.parse(url)?.host ?? []))];
}

function* unmatched(
  { app, common }: PlatformApp,
  hasCode: boolean,
  webhooks: readonly string[],
): Generator<string> {
  if (
    app.web_url != null &&
    common.domains.length === 0 &&
    common.formation.some(({ type, quantity }) => type === 'web' && quantity > 0)
  )
    yield `The app has no custom domain, and ${app.web_url} does not move. Its users need the new address`;
  if (app.team != null)
    yield `The members of the team ${app.team.name} are not imported, unless they are collaborators of this app`;
  for (const key of unattachedDatabases(common))
    yield `${key} points to a database that is not attached to this app. It is not copied, so the app here uses the real one`;
  for (const host of webhooks) yield `The webhook to ${host} is not imported`;
  if (app.generation === 'fir')
    yield 'This Fir app is rebuilt with classic buildpacks. Its project.toml and telemetry drains are not imported';
  if (app.stack.name === 'container' && !hasCode)
    yield "Images in Heroku's registry are not copied. Deploy them with `kith container:push -a APP` and `kith container:release -a APP`";
  if (app.space != null) yield `The network rules of the space ${app.space.name} have no equivalent`;
}

/** Apps often share a database through a pasted URL, which the API does not know about. */
function unattachedDatabases({ config, addons }: SourceApp): readonly string[] {
  const passwordOf = (key: string): string | undefined => URL.parse(config[key] ?? '')?.password;
  const known = addons.flatMap(({ attachments }) => attachments.map((name) => passwordOf(`${name}_URL`)));
  return Object.keys(config).filter(
    (key) =>
      /^(?:postgres(?:ql)?|rediss?):\/\/[^/]*@[^/]*\.amazonaws\.com\b/.test(config[key] ?? '') &&
      !known.includes(passwordOf(key)),
  );
}
