import { z } from 'zod';
import type { SourceApp, SourceSetting } from '../source.ts';
import type { PlatformApi } from './platform-api.ts';
import { formation } from './resources.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import { layoutFields } from '../../../../../src/ledger/apps/layout.ts';
import { layoutSettings } from './layout-settings.ts';

/** A setting to copy, or a sentence about one that stays behind. */
type Found = AsyncGenerator<SourceSetting | string>;
type Read = <T>(path: string, schema: z.ZodType<T>) => Promise<T>;

const fields = z.looseObject({});
const ofType = z.looseObject({ type: z.string() });
const checks = ofType.extend({
  has_setting: z.boolean(),
  source: z.string().nullable(),
  checks: fields.array(),
});
const serviceNames = z.object({
  group: z.string().nullable(),
  services: z.object({ type: z.string(), names: z.string().array(), ports: z.int().array() }).array(),
  open: z.boolean().optional(),
  networks: z.object({ name: z.string() }).array().optional(),
});

/** The settings that Kith has and Heroku lacks. */
export async function clusterSettings(
  api: PlatformApi,
  app: string,
): Promise<Pick<SourceApp, 'settings' | 'limits' | 'unmatched'>> {
  const read: Read = (path, schema) => api.get(`/kith/apps/${app}/${path}`, schema);
  const types = await api.get(`/apps/${app}/formation`, formation.array());
  const found: (SourceSetting | string)[] = [];
  for (const { type, singleton, pin } of types) {
    if (singleton === true)
      found.push({
        ...setting(`singleton rule of ${type}`, `formation/${type}/singleton`, { enabled: true }),
        needsCode: true,
      });
    if (pin !== undefined)
      found.push(
        `${type} is pinned to a host of the old cluster. Choose one here with \`kith ps:pin TYPE PEER -a APP\``,
      );
  }
  for (const part of [dynoSettings, routingSettings, networkSettings, deploySettings])
    for await (const each of part(read)) found.push(each);
  const routing = await orAbsent(read('routing', z.object({ inherited: z.string().array().optional() })));
  return {
    limits: (['login', 'allow'] as const)
      .filter((rule) => routing?.inherited?.includes(rule) === true)
      .map((rule) => ({
        rule,
        what: `The ${rule === 'login' ? rule : 'rule allow'} that this review app has from its pipeline`,
      })),
    settings: found.filter((each) => typeof each !== 'string'),
    unmatched: [
      ...found.filter((each) => typeof each === 'string'),
      'Backup schedules and notifications are not imported',
    ],
  };
}

async function* dynoSettings(read: Read): Found {
  for (const { type, app: _app, ...container } of await read('containers', ofType.array())) {
    const files = await read(`containers/${type}/files`, fields);
    yield setting(`container settings of ${type}`, `containers/${type}`, { ...container, files }, 'patch');
  }
  for (const each of await read('health-checks', checks.array()))
    if (each.has_setting)
      yield setting(`health check of ${each.type}`, `health-checks/${each.type}`, checkSetting(each));
  const autosleep = await read('autosleep', z.object({ setting: z.unknown() }));
  if (autosleep.setting !== null) yield setting('autosleep time', 'autosleep', autosleep);
}

/** A setting may change only the timing of the checks in app.json or the image. */
function checkSetting({ source, checks: [check] }: z.infer<typeof checks>): object {
  if (check === undefined) return { enabled: false };
  const { interval, timeout, retries, start_period } = check;
  return source === 'setting' ? check : { interval, timeout, retries, start_period };
}

/** A rule that keeps visitors out must not be skipped, so its failure stops the import before the app runs. */
async function* routingSettings(read: Read): Found {
  const routing = await orAbsent(
    read('routing/hashes', z.object({ rules: z.record(z.string(), z.string()) })),
  );
  for (const [key, value] of Object.entries(routing?.rules ?? {})) {
    const rule = setting(`routing rule ${key}`, 'routing', { rules: { [key]: value } }, 'patch');
    yield { ...rule, isOptional: /^(?:path|redirect):/.test(key) };
  }
}

async function* networkSettings(read: Read): Found {
  // Config vars contain the number, so it must stay the same.
  for (const port of await read('ports', z.object({ type: z.string(), number: z.int() }).array()))
    yield {
      ...setting(`internal port ${port.number} of ${port.type}`, 'ports', port, 'post'),
      isOptional: true,
    };
  const { networks = [], ...names } = await read('service-names', serviceNames);
  if (names.group !== null) yield setting('service names', 'service-names', names);
  // A network with the same name may have other apps here.
  for (const { name } of networks)
    if (name !== `${names.group}_default`)
      yield `Join the network again with \`kith names:set --network ${name} -a APP\``;
  const { redirect, hsts, canary } = await read('traffic', fields);
  if (redirect !== null) yield 'Run `kith routing:https on -a APP` once the certificates here work';
  if (hsts !== null) yield { ...setting('HSTS header', 'hsts', hsts), isOptional: true };
  if (canary !== null) yield 'The canary is not imported, only the stable release';
}

async function* deploySettings(read: Read): Found {
  yield* layoutSettings((await orAbsent(read('layout', layoutFields))) ?? {});
  if ((await orAbsent(read('repository', z.unknown()))) !== null)
    yield 'Connect the repository again with `kith repo:connect URL -a APP`';
  if ((await orAbsent(read('image', fields)))?.['auto_update'] === true)
    yield 'Automatic image updates are off. After the cutover, run `kith deploy IMAGE --auto-update -a APP`';
}

function setting(
  title: string,
  path: string,
  body: unknown,
  method: SourceSetting['method'] = 'put',
): SourceSetting {
  return { title, method, path: `/kith/apps/:app/${path}`, body };
}
