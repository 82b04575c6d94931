import {
  applyChanges,
  lackingConsent,
  mustHaveConsent,
  type Applied,
} from '../../../../src/deploys/setups/apply-changes.ts';
import type { Change, SetupPlan } from '../../../../src/deploys/setups/setup-types.ts';
import type { ConsentKind } from '../../../../src/ledger/pipelines/setup-types.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { CliError } from '../../line/cli-error.ts';
import { askYesOrNo } from '../../line/confirm.ts';
import type { Context } from '../../line/context.ts';
import { targetOf } from './target.ts';

const CAUTIONS: Readonly<Partial<Record<ConsentKind, string>>> = {
  privileges: 'A privilege can let the app take over its host.',
  ports: "A published port bypasses the app's login.",
  apps: "The app then reaches other apps' data or requests.",
  backups: "The app's data goes to the places that the file names.",
};

export function mustHaveVars({ missing }: SetupPlan): void {
  if (missing.length === 0) return;
  throw new CliError(`Missing config vars required by app.json: ${missing.join(', ')}. Nothing was changed`, {
    hint: 'Pass them with --env-file FILE or -e KEY=VALUE',
  });
}

/**
 * Asks about the changes that reach beyond the app, because the file may be a stranger's.
 * @returns what is allowed now
 */
export async function askConsent(
  { world, screen }: Context,
  app: string,
  changes: readonly Change[],
  allow: readonly ConsentKind[],
): Promise<readonly ConsentKind[]> {
  const open = lackingConsent(changes, allow);
  const kinds = [...new Set(open.flatMap(({ consent }) => consent ?? []))];
  const cautions = kinds.flatMap((kind) => CAUTIONS[kind] ?? []);
  const required = open.some(({ isVital }) => isVital);
  const ask = (): Promise<boolean> | boolean => {
    if (world.remoteUser !== undefined) {
      const wishes = open.map(({ title, consent }) => ({
        service: app,
        text: title.charAt(0).toLowerCase() + title.slice(1),
        equals_root: consent === 'privileges' && !title.includes('root=true'),
      }));
      return world.remoteUser.ask({ type: 'consent', wishes, cautions, required });
    }
    if (world.stdin.isTTY !== true || screen.isJson) return false;
    screen.note('app.json needs your consent:');
    for (const line of [...open.map(({ title }) => `  - ${title}`), ...cautions]) screen.note(line);
    return askYesOrNo(
      world,
      `Allow all of this? Otherwise ${required ? 'nothing is changed' : 'it is left out'}.`,
    );
  };
  if (open.length > 0 && (await ask())) return [...allow, ...kinds];
  mustHaveConsent(changes, allow);
  return allow;
}

/** Applies changes, with a line for each. */
export async function runChanges(
  context: Context,
  app: string,
  changes: readonly Change[],
  allow: readonly ConsentKind[],
): Promise<Applied> {
  const { screen } = context;
  const applied = await applyChanges(targetOf(context, app), changes, {
    allow,
    around({ title, stage }, work) {
      if (stage !== 'image') return screen.progress(title, work);
      screen.note(title);
      return work();
    },
  });
  for (const text of [...applied.warnings, ...applied.refused]) screen.warn(visibleText(text));
  return applied;
}

export function printKept({ screen }: Context, app: string, { kept }: SetupPlan): void {
  if (screen.isJson || kept.length === 0) return;
  screen.lines([`${screen.app(app)} keeps these, which the file lacks:`, ...kept.map((each) => `  ${each}`)]);
}

export function mustBeComplete(app: string, refused: readonly string[]): void {
  if (refused.length === 0) return;
  const count = refused.length === 1 ? 'one change was' : `${refused.length} changes were`;
  throw new CliError(`The rest of the set-up is in place, but ${count} skipped`, {
    hint: `Remove the cause, and run \`kith apps:setup -a ${app}\` again`,
  });
}
