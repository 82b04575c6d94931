import { dequal } from 'dequal';
import { PlatformError } from '../../errors.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { isSameSealed } from '../same-sealed.ts';
import { appOfSubject, deployCommand, firstSitesOf, planOf, rolloutOf } from './rollouts.ts';

export function changePlan(
  { state, view }: Fold,
  { subject, change }: CommandOf<'rollout.plan'>,
): readonly OpDraft[] {
  const before = planOf(view, subject);
  const plan = { ...before, ...change };
  const first = firstSitesOf(view, { ...plan, holds: {} });
  if (plan.isOn && first.length < Math.max(1, change.first?.length ?? 0))
    throw new PlatformError(
      'invalid_params',
      'A first site must be one of the chosen sites, and cannot be skipped',
      {
        hint: `Name another one in the same command: \`${deployCommand(view, subject)} --first SITE\``,
      },
    );
  if (dequal(plan, before)) return [];
  // A host that has the plan must also have the editions that it names.
  const editions = new Set(Object.values(plan.holds ?? {}));
  const parents = [...headsOf(state.rollouts.subjects.get(subject)?.plan), ...editions];
  return [{ parents, body: { kind: 'rollout.plan', subject, plan } }];
}

export function patchSiteVars(
  { state }: Fold,
  { subject, site, config }: CommandOf<'rollout.vars'>,
): readonly OpDraft[] {
  const own = state.rollouts.subjects.get(subject)?.vars.get(site);
  const changes = Object.entries(config).filter(
    ([key, value]) => !isSameSealed(value, own?.get(key)?.[0]?.value ?? null),
  );
  if (changes.length === 0) return [];
  const parents = [...new Set(changes.flatMap(([key]) => headsOf(own?.get(key))))];
  return [{ parents, body: { kind: 'rollout.vars', subject, site, config: Object.fromEntries(changes) } }];
}

/** The release and the plan are parents too, so that a host which has the edition can always make its order. */
export function beginEdition({ state, view }: Fold, command: CommandOf<'rollout.begin'>): readonly OpDraft[] {
  const { subject, after, edition, progress } = command;
  if ((rolloutOf(view, subject).current?.op ?? null) !== after) return [];
  const { content } = edition;
  const app = appOfSubject(view, subject);
  const release = content.tag === 'app' ? app?.releases.get(content.frozen.release)?.op : undefined;
  const parents = [after ?? [], release ?? [], headsOf(state.rollouts.subjects.get(subject)?.plan)].flat();
  return [{ parents, body: { kind: 'rollout.begin', subject, edition, progress } }];
}

export function recordStep(
  { view }: Fold,
  { subject, after, progress }: CommandOf<'rollout.step'>,
): readonly OpDraft[] {
  const { current } = rolloutOf(view, subject);
  if (current?.op !== after) return [];
  return [
    { parents: [after], body: { kind: 'rollout.step', subject, edition: current.edition.id, progress } },
  ];
}
