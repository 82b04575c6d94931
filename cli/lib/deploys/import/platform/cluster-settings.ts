import { z } from 'zod';
import { SETTING_NAMES } from '../../../../../src/api/dynos/container.ts';
import { readKithFields, type KithFields } from '../../../../../src/deploys/setups/kith-fields.ts';
import { readKith, readSecrets } from '../../../../../src/deploys/setups/read-kith.ts';
import type { SetupReader } from '../../../../../src/deploys/setups/setup-types.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import { NO_LAYOUT } from '../../../../../src/ledger/apps/layout.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { SourceApp } from '../source.ts';
import type { PlatformApi } from './platform-api.ts';

type Settings = Required<Pick<SourceApp, 'setup' | 'limits' | 'unmatched' | 'jobs'>> & {
  readonly volumes: NonNullable<KithFields['volumes']>;
};

/** A setting that has gone at the source goes here too. */
const CONTAINER_DEFAULTS = {
  ...Object.fromEntries(Object.keys(SETTING_NAMES).map((name) => [name, null])),
  root: false,
};

/** The settings that Kith has and Heroku lacks. Those that belong to the old cluster's hosts stay behind. */
export async function clusterSettings(api: PlatformApi, app: string): Promise<Settings> {
  const reader = { get: (path: string) => api.get(path, z.unknown()) } as SetupReader;
  const { kith, errors } = readKithFields(await readKith(reader, app));
  if (errors.length > 0)
    throw new CliError(`${api.access.label} has settings that this Kith cannot read: ${errors.join('; ')}`);
  const { routing, hsts, internal_ports, names, containers = {}, checks, autosleep, layout } = kith;
  const { inherited = [] } = await reader.get(`/kith/apps/${app}/routing`);
  const formation = await reader.get(`/apps/${app}/formation`);
  return {
    setup: {
      kith: {
        routing,
        hsts,
        // Config vars contain the numbers, so they must stay the same.
        internal_ports,
        // A network with the same name may have other apps here.
        names: names && { ...names, networks: undefined },
        containers: Object.fromEntries(
          Object.entries(containers).map(([type, own]) => [type, { ...CONTAINER_DEFAULTS, ...own }]),
        ),
        checks,
        autosleep,
        // A path that was cleared at the source is cleared here too.
        layout: layout && { ...NO_LAYOUT, watch: [], ...layout },
      },
      singletons: formation.filter(({ singleton }) => singleton === true).map(({ type }) => type),
      secrets: await readSecrets(reader, app, kith),
    },
    jobs: kith.jobs ?? [],
    volumes: kith.volumes ?? {},
    limits: (['login', 'allow'] as const)
      .filter((rule) => inherited.includes(rule))
      .map((rule) => ({
        rule,
        what: `The ${rule === 'login' ? rule : 'rule allow'} that this review app has from its pipeline`,
      })),
    unmatched: await leftBehind(reader, app, kith),
  };
}

async function leftBehind(reader: SetupReader, app: string, kith: KithFields): Promise<readonly string[]> {
  const { pins = {}, names, published_ports: ports = [], https, image } = kith;
  const { canary } = await reader.get(`/kith/apps/${app}/traffic`);
  const repository = await orAbsent(reader.get(`/kith/apps/${app}/repository`));
  return [
    ...Object.keys(pins).map(
      (type) =>
        `${type} is pinned to a host of the old cluster. Choose one here with \`kith ps:pin TYPE PEER -a APP\``,
    ),
    ...(names?.networks ?? [])
      .filter((name) => name !== `${names?.group}_default`)
      .map((name) => `Join the network again with \`kith names:set --network ${name} -a APP\``),
    ...ports.map(
      ({ type, port }) => `Publish its port again with \`kith ports:publish ${type} ${port} -a APP\``,
    ),
    https !== undefined && 'Run `kith routing:https on -a APP` once the certificates here work',
    canary !== null && 'The canary is not imported, only the stable release',
    repository !== null && 'Connect the repository again with `kith repo:connect URL -a APP`',
    image?.auto_update === true &&
      'Automatic image updates are off. After the cutover, run `kith deploy IMAGE --auto-update -a APP`',
    'Backup schedules and notifications are not imported',
  ].filter((each) => each !== false);
}
