import { isDeepStrictEqual } from 'node:util';
import { argsOf, isArg } from '../../../../../src/lib/settings/sealed-words.ts';
import type { ServicePlan } from '../plan/plan-types.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';
import { deployChanges } from './deploy-changes.ts';
import { checkChanges } from './setting-changes.ts';

/** The service with its sealed words, unless they must stay in clear for now. */
export async function withSealedWords(comparison: Comparison): Promise<ServicePlan> {
  const { context, service, config, options } = comparison;
  if (service.sealed === null) return service;
  const obstacle = Object.keys(config).some(isArg) ? null : await obstacleOf(comparison);
  if (obstacle === null) return { ...service, ...service.sealed };
  if (options.isRepeated !== true)
    context.screen.warn(
      `Viewers can read the values of variables in the commands of ${service.service}. ${obstacle}`,
    );
  return { ...service, sealed: null };
}

/** Precedes the steps that refer to the new values. Values that change go into the release of the other config vars. */
export function newArgChanges({ context, path, service, config }: Comparison): readonly Change[] {
  const added = Object.entries(service.sealed?.args ?? {}).filter(([key]) => !(key in config));
  return changeIf(added.length > 0, `config: set ${added.map(([key]) => key).join(', ')}`, () =>
    context.api.patch(`${path}/config-vars`, Object.fromEntries(added)),
  );
}

/** Follows the deploy, because the old command needs its values until then. */
export function oldArgChanges({ context, path, service, config }: Comparison): readonly Change[] {
  const keys = Object.keys(argsOf(config)).filter((key) => service.sealed?.args[key] === undefined);
  return changeIf(keys.length > 0, `config: remove ${keys.join(', ')}`, () =>
    context.api.patch(`${path}/config-vars`, Object.fromEntries(keys.map((key) => [key, null]))),
  );
}

async function obstacleOf(comparison: Comparison): Promise<string | null> {
  const { isNew, options } = comparison;
  if (isNew || options.pulls === true) return null;
  // The ledger keeps these values anyway, and a new command would pull the image's tag again.
  if (!(await hasSameWords(comparison))) return null;
  return 'An earlier run stored them in clear. To seal them, change the passwords or add --pull';
}

async function hasSameWords(comparison: Comparison): Promise<boolean> {
  const { type, settings } = comparison.service;
  const live = await readLive(comparison, `/kith${comparison.path}/containers/${type}`);
  return (
    (settings.entrypoint === undefined || isDeepStrictEqual(live?.entrypoint, settings.entrypoint)) &&
    (await checkChanges(comparison)).length === 0 &&
    (await deployChanges(comparison)).length === 0
  );
}
