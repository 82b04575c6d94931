import { CLUSTER_ALARM } from '../alarm-rules.ts';
import type { Given, Kinds } from '../problem-types.ts';

export const ROLLOUT_KINDS = {
  rollout_halted: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { event: 'rollout.halted', holdMs: 0 },
    describe: ({
      id,
      name,
      label,
      site,
      why,
      command,
      isOnlyFirst,
    }: Given<'id' | 'name' | 'label' | 'site' | 'why' | 'command', { isOnlyFirst: boolean }>) => ({
      about: id,
      what: `The rollout of "${name}" ${label} halted at the site "${site}"`,
      why,
      hint: `Deploy a fix, or run \`${command} --retry\`. If only that site is at fault, run \`${command} --skip ${site}${isOnlyFirst ? ' --first SITE' : ''}\``,
    }),
  },
  rollout_blocked: {
    subject: 'cluster',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ name, why, hint }: Given<'name' | 'why' | 'hint'>) => ({
      about: [name],
      what: `Changes to "${name}" do not reach all its sites`,
      why,
      hint,
    }),
  },
} as const satisfies Kinds;
