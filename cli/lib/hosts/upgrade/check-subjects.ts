import { kindOf } from '../../../../src/hosts/upgrades/finish/step-lists.ts';
import { INSTALLATION_STEPS } from '../../../../src/hosts/upgrades/installation-steps.ts';
import { SERVER_STEPS } from '../../../../src/hosts/upgrades/server-steps.ts';
import { CLUSTER_SETTINGS } from '../../../../src/ledger/settings/setting-types.ts';
import { FORMER_SETTINGS_FIELD, isPreviousApi, NEWER_STEPS } from '../../../../src/previous-release.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { FINISH_HINT } from '../../../../src/upgraded.ts';

/** Tells a mistyped id from that of a step that is done. An office does not know its sites' servers and hosts. */
export async function checkSubjects(
  context: Context,
  unlisted: readonly string[],
  site: string | null,
): Promise<void> {
  const tooNew = unlisted.find((id) => NEWER_STEPS.includes(id));
  if (tooNew !== undefined && site === null && isPreviousApi(await context.api.get('/kith/cluster')))
    throw new CliError(`This host's Kith does not know the step ${tooNew}`, { hint: FINISH_HINT });
  for (const id of unlisted.filter((each) => each.includes(':'))) {
    if (site !== null)
      context.screen.warn(`${site} lists no step "${id}". It is done, or its name is wrong.`);
    else if (!(await hasSubject(context, id)))
      throw new UsageError(`Unknown step "${id}"`, 'See `kith upgrade:finish --dry-run`');
  }
}

/** A setting's name counts as a finished step, although an admin may have turned the setting off. */
export async function warnIfTurnedOff({ api, screen }: Context, unlisted: readonly string[]): Promise<void> {
  const named = CLUSTER_SETTINGS.filter((name) => unlisted.includes(name));
  if (named.length === 0) return;
  const cluster = await api.get('/kith/cluster');
  const settings = cluster.settings ?? cluster[FORMER_SETTINGS_FIELD];
  for (const name of named.filter((each) => settings[each] === false))
    screen.warn(`${name} was turned off, and stays off. To turn it on, run \`kith cluster:set ${name}=on\``);
}

async function hasSubject({ api }: Context, id: string): Promise<boolean> {
  const kind = kindOf({ id });
  const subject = id.slice(kind.length + 1);
  if (kind in INSTALLATION_STEPS) return (await api.get('/kith/peers')).some(({ name }) => name === subject);
  if (!(kind in SERVER_STEPS) || subject === '') return false;
  const servers = await orAbsent(api.get(`/kith/apps/${encodeURIComponent(subject)}/servers`));
  return servers?.some(({ app }) => app.name === subject) === true;
}
