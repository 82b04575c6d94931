/*
 * A push to Heroku reads neither app.json nor, unless the stack is `container`, a Dockerfile or heroku.yml. Authors keep
 * these files for demonstrations and other tools. Kith leaves them unused too.
 */
import { ENGINES } from '../../lib/databases/engines.ts';
import { mysqlAttachmentNames } from '../../lib/databases/mysql-vars.ts';
import { serviceForHeroku } from '../../lib/databases/heroku-names.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { latestSlugs } from '../../ledger/reach.ts';
import { pushedFormation } from '../../ledger/apps/decide-formation.ts';
import { CONTAINER_STACK, DEFAULT_STACK } from '../../stacks.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import type { AddonWish, AppJson } from './app-json.ts';
import { postdeployByHand } from './postdeploy.ts';

/** Whether the app's builds leave Heroku's fields of app.json to setups. An import, or an app whose slugs lack the mark, may rely on them. */
export function skipsAppJson(app: App): boolean {
  if (app.imported !== null) return false;
  const slugs = latestSlugs(app);
  return slugs.length === 0 || slugs.some((slug) => slug.skipsAppJson === true);
}

/** Why an app that sets no buildpacks uses them in spite of a Dockerfile. Null if it does not. */
export function whyBuildpacks(
  app: App,
  appJson: Pick<AppJson, 'stack' | 'buildpacks'> | null,
  hasProcfile: boolean,
): string | null {
  const [last] = latestSlugs(app);
  // A stored choice may lack the mark, but only the newest stack is ever preset.
  const hasChosen = app.hasNamedStack === true || app.stack === DEFAULT_STACK.name;
  if (app.stack === CONTAINER_STACK) return null;
  // Builds without this mark ignored the app's stack.
  if (last?.format === 'image' && !(hasChosen && last.skipsAppJson === true)) return null;
  // An import has arranged the files and buildpacks to repeat the origin's choice.
  if (app.imported !== null && last === undefined) return null;
  if (hasChosen) return 'the app was given a stack for buildpacks';
  if (appJson?.stack === CONTAINER_STACK) return null;
  if (hasProcfile) return 'the app has a Procfile';
  if (appJson === null) return null;
  if (appJson.stack !== null) return 'app.json names a stack for buildpacks';
  return appJson.buildpacks.length > 0 ? 'app.json names buildpacks' : null;
}

/** What a setup would have done with app.json, and the app still lacks. */
export function unusedFields(app: App, appJson: AppJson, isImage: boolean): readonly string[] {
  const { env, addons, buildpacks, setup } = appJson;
  const unset = env
    .filter(({ key, value, required }) => (required || value !== null) && app.config.get(key)?.value == null)
    .map(({ key }) => key);
  const applied = pushedFormation(setup, isImage);
  const scales = Object.entries(setup.formation)
    .filter(([type]) => !Object.hasOwn(applied, type))
    .filter(([type, { quantity, size }]) => size !== null || quantity !== (type === 'web' ? 1 : 0))
    .map(([type, { quantity, size }]) => `${type}=${quantity}${size === null ? '' : `:${size}`}`);
  return [
    unset.length > 0 && `env (${unset.join(', ')}): kith config:set KEY=VALUE -a ${app.name}`,
    ...lackingAddons([...app.attachments.values()], addons)
      .filter((wish) => app.config.get(ownVar(wish) ?? '')?.value == null)
      .map(({ plan, as }) =>
        as === null
          ? `addons: kith addons:create ${shellQuote(plan)} -a ${app.name}`
          : `addons: kith addons:create ${shellQuote(plan)} --as ${shellQuote(as)} -a ${app.name}`,
      ),
    buildpacks.length > 0 &&
      app.buildpacks.length === 0 &&
      !isImage &&
      `buildpacks: kith buildpacks:add BUILDPACK -a ${app.name}`,
    scales.length > 0 && `formation: kith ps:scale ${scales.join(' ')} -a ${app.name}`,
    appJson.kith !== undefined && `kith, with any login, domains and volumes: kith apps:setup -a ${app.name}`,
    setup.postdeploy !== null &&
      `postdeploy, which may erase data: ${postdeployByHand(app, setup.postdeploy)}`,
  ].filter((line) => line !== false);
}

/** An attachment fulfils the wish that names it, or else one unnamed wish for its service. */
export function lackingAddons(
  attached: readonly { readonly name: string; readonly plan: string }[],
  wishes: readonly AddonWish[],
): readonly AddonWish[] {
  const serviceOf = (plan: string): string => serviceForHeroku(plan.split(':')[0] ?? '');
  const spare = attached
    .filter(({ name }) => !wishes.some(({ as }) => as?.toUpperCase() === name))
    .map(({ plan }) => serviceOf(plan));
  return wishes.filter(({ plan, as }) => {
    if (as !== null) return !attached.some(({ name }) => name === as.toUpperCase());
    const at = spare.indexOf(serviceOf(plan));
    if (at !== -1) spare.splice(at, 1);
    return at === -1;
  });
}

/** Sorts MySQL last. If an app has both, DATABASE_URL belongs to PostgreSQL. */
export function creationOrder(one: AddonWish, other: AddonWish): number {
  const rank = ({ plan }: AddonWish): number =>
    Number(serviceForHeroku(plan.split(':')[0] ?? '') === ENGINES.mysql.provider);
  return rank(one) - rank(other);
}

/**
 * The config var that only this wish would set, such as JAWSDB_URL. An app that has it without the add-on uses a database
 * elsewhere, and must not get an empty one.
 */
export function ownVar({ plan, as }: AddonWish): string | null {
  const [name, other] = as === null ? mysqlAttachmentNames(plan) : [as.toUpperCase()];
  return other === undefined ? `${name}_URL` : null;
}
