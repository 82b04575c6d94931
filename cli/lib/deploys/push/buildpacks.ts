import { shownUrl } from '../../../../src/lib/names/secret-url.ts';
import type { Context } from '../../line/context.ts';
import { warnOfDockerfile } from './idle-choices.ts';

export async function readBuildpacks(context: Context): Promise<readonly string[]> {
  const path = await context.appPath('/buildpack-installations');
  const installed = await context.api.get(path);
  return installed.map(({ buildpack }) => buildpack.url);
}

/** Replaces the buildpack list and prints what the next build will use. */
export async function writeBuildpacks(
  context: Context,
  urls: readonly string[],
  what: 'added' | 'removed' | 'set' | 'cleared',
): Promise<void> {
  const { api, screen } = context;
  const updates = urls.map((buildpack) => ({ buildpack }));
  const installed = await api.put(await context.appPath('/buildpack-installations'), {
    updates,
  });
  if (what === 'set' || what === 'added') await warnOfDockerfile(context);
  if (screen.isJson) {
    screen.json(installed);
    return;
  }
  const names = installed.map(({ buildpack }) => buildpack.name);
  const app = await context.app();
  if (names.length === 0) {
    screen.line(`Buildpacks ${what}. Next release on ${app} will detect its buildpack.`);
  } else if (names.length === 1) {
    screen.line(`Buildpack ${what}. Next release on ${app} will use ${names[0]}.`);
  } else {
    screen.line(`Buildpack ${what}. Next release on ${app} will use:`);
    names.forEach((name, index) => screen.line(`  ${index + 1}. ${name}`));
  }
  screen.line('Deploy again to apply this change: git push kith main');
}

/** Whether `named`, a URL or short name, refers to the installed buildpack `url`. */
export function isBuildpack(url: string, named: string): boolean {
  return url === shownUrl(named) || url === `urn:buildpack:${named}`;
}
