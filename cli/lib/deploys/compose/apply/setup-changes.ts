import { applyChanges } from '../../../../../src/deploys/setups/apply-changes.ts';
import { planSetup } from '../../../../../src/deploys/setups/plan-setup.ts';
import type { Change as SetupChange } from '../../../../../src/deploys/setups/setup-types.ts';
import { CliError } from '../../../line/cli-error.ts';
import { askYesOrNo } from '../../../line/confirm.ts';
import { backupSecrets, targetOf } from '../../setups/target.ts';
import type { Change, Comparison } from './change.ts';

/** The steps to the fields that `x-kith` shares with app.json, before and after the service's deploy. They remove nothing. */
export async function setupChanges(
  comparison: Comparison,
): Promise<{ readonly before: readonly Change[]; readonly after: readonly Change[] }> {
  const { context, service, isNew, options } = comparison;
  if (service.setup === undefined) return { before: [], after: [] };
  const { changes, warnings } = await planSetup(
    context.api,
    { name: service.app, isNew },
    { kith: service.setup },
    backupSecrets(context.world),
  );
  for (const text of options.isRepeated === true ? [] : warnings)
    context.screen.warn(text.replace(`apps:setup -a ${service.app}`, 'compose:up'));
  const stepsOf = (isBefore: boolean): readonly Change[] =>
    changes.filter(({ stage }) => (stage === 'before') === isBefore).map((each) => stepOf(comparison, each));
  return { before: stepsOf(true), after: stepsOf(false) };
}

function stepOf(comparison: Comparison, change: SetupChange): Change {
  const { context, service, options } = comparison;
  const { title, consent } = change;
  const text = title.replace(/^./, (first) => first.toLowerCase());
  const isOpen = consent !== null && options.allow?.includes(consent) !== true;
  return {
    text: isOpen ? `${text} (needs consent: --allow ${consent})` : text,
    isSetting: true,
    async apply() {
      const isAllowed = consent !== null && (!isOpen || (await consents(comparison, text)));
      if (isOpen && !isAllowed && change.isVital)
        throw new CliError(`${service.service} needs your consent to ${text}`, {
          hint: `Repeat the command with --allow ${consent}`,
        });
      const done = await applyChanges(targetOf(context, service.app), [change], {
        allow: isAllowed ? [consent] : [],
      });
      for (const each of [...done.refused, ...done.warnings]) context.screen.warn(each);
    },
  };
}

async function consents({ context: { world, screen }, service }: Comparison, text: string): Promise<boolean> {
  const wishes = [{ service: service.service, text, equals_root: false }];
  if (world.remoteUser !== undefined)
    return world.remoteUser.ask({ type: 'consent', wishes, cautions: [], required: false });
  const isAttended = world.stdin.isTTY === true && world.stderr.isTTY === true && !screen.isJson;
  return isAttended && (await askYesOrNo(world, 'Allow this?'));
}
