import { FEATURES } from '../../../../src/api/feature.ts';
import { parseSize } from '../../../../src/dyno-sizes.ts';
import { serverKind } from '../../../../src/lib/databases/engines.ts';
import { serviceForHeroku } from '../../../../src/lib/databases/heroku-names.ts';
import { ownDatabases } from './addon-steps.ts';
import { mapConfig } from './map-config.ts';
import type { Move } from './move.ts';
import type { SourceAddon } from './source.ts';
import { limitWarning } from './access-limits.ts';

/** Kith does these without being asked. */
const BUILT_IN = [
  'preboot',
  'runtime-dyno-metadata',
  'runtime-heroku-exec',
  'runtime-heroku-metrics',
  'http-routing-2-dot-0',
];

/** What has no equivalent here, or needs the user's attention. */
export function warningsOf(move: Move): readonly string[] {
  const { app, state } = move;
  return [
    ...(app.limits ?? []).map((limit) => limitWarning(limit, state.name)),
    ...app.unmatched,
    ...app.addons.filter(({ data }) => data === null).map((addon) => stayingAddon(addon, state.name)),
    ...app.features
      .filter((feature) => !BUILT_IN.includes(feature) && !FEATURES.some(({ name }) => name === feature))
      .map((feature) => `The feature ${feature} has no equivalent`),
    ...app.formation.flatMap(({ type, size }) => {
      const here = state.progress.formation.find((each) => each.type === type)?.size;
      return size === null || here === parseSize(size)?.name
        ? []
        : [`${type} gets the size ${here}, because no host offers ${size}`];
    }),
    ...mapConfig(app).warnings,
    ...situation(move),
  ];
}

function stayingAddon({ name, plan, attachments: [attachment] }: SourceAddon, app: string): string {
  if (/scheduler|^crontogo/.test(plan))
    return `The jobs of ${name} cannot be read. Add them with \`kith schedule:add SCHEDULE COMMAND -a APP\`, and remove them at the source before the cutover`;
  const kind = serverKind(serviceForHeroku(plan.replace(/:.*/, '')));
  if (kind === null)
    return `The add-on ${name} (${plan}) has no equivalent. Its config vars are kept, and work until you destroy it or its app`;
  const create = `kith addons:create ${kind.provider}${attachment === undefined ? '' : ` --as ${attachment}`} --wait -a ${app}`;
  return `The database ${name} (${plan}) is not copied, so the app here uses the real one, even in a preview. Move it before you destroy it or its app: stop the app, save a dump, and run \`${create}\` and \`kith ${kind.topic}:backups:restore FILE -a ${app}\``;
}

/** The cutover would notice this only after it has stopped the old app. */
export async function certificateWarnings({ context, app }: Move): Promise<readonly string[]> {
  if (!app.hasAutomaticCertificates || app.domains.length === 0) return [];
  if ((await context.api.get('/kith/acme')).directory_url !== null) return [];
  return [
    'This cluster cannot order certificates. Before the cutover, an admin must run `kith certs:issuer:set EMAIL --agree`',
  ];
}

function* situation({ app, state, options }: Move): Generator<string> {
  const hasCopy = Object.keys(state.progress.marks).some((key) => key.startsWith('data:'));
  if (app.code.length === 0) yield 'The source has no code to download';
  if (app.isInMaintenance) yield 'The source is in maintenance mode. The app here is not';
  if (!options.withData && !hasCopy && ownDatabases(app).length + app.volumes.length > 0)
    yield 'Databases and volumes stay empty without --with-data';
  if (options.isCutover) return;
  if (app.volumes.some(({ stopsApp }) => stopsApp === true))
    yield 'Only --cutover copies volumes, because reading one stops its dynos';
  if (!options.isStopped && app.formation.some(({ type, quantity }) => type === 'web' && quantity > 0))
    yield 'Web dynos run here too, with the real credentials of other services. Use --stopped if they do background work';
}
