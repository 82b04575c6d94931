import type { Context } from '../line/context.ts';
import { realName } from '../../../src/lib/settings/dotted-names.ts';
import type { ConfigVars } from '../../../src/api/config-vars.ts';

export const SITE_VARS_FLAG = {
  value: 'SITE',
  summary: 'use the config vars for this site, even while it is away',
} as const;

/** The app's config vars, or those that it has at a site. */
export async function readVars(context: Context, site: string | undefined): Promise<ConfigVars> {
  const { api } = context;
  return site === undefined
    ? api.get(await context.appPath('/config-vars'))
    : api.get(await pathOf(context, site));
}

/** @returns all config vars for the site afterwards */
export async function patchSiteVars(
  context: Context,
  site: string,
  patch: Readonly<Record<string, string | null>>,
  verb: 'Setting' | 'Unsetting',
): Promise<ConfigVars> {
  const { api, screen } = context;
  const path = await pathOf(context, site);
  const keys = Object.keys(patch);
  const vars = await screen.progress(
    `${verb} ${keys.map(realName).join(', ')} for ${screen.app(await context.app())} at ${site}`,
    () => api.patch(path, patch),
    () => 'saved',
  );
  screen.note('The change is in use once the site has deployed it. To check: kith sites');
  const shared = keys.filter((key) => patch[key] === null && Object.hasOwn(vars, key));
  if (shared.length > 0)
    screen.note(`The site now gets the app's value of ${shared.map(realName).join(', ')}`);
  return vars;
}

async function pathOf(
  context: Context,
  site: string,
): Promise<`/kith/apps/${string}/sites/${string}/config-vars`> {
  return `/kith/apps/${encodeURIComponent(await context.app())}/sites/${encodeURIComponent(site)}/config-vars`;
}
