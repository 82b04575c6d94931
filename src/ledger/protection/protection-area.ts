import { dequal } from 'dequal';
import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { bytes, count, name } from '../body-fields.ts';
import { headsOf } from '../register.ts';
import type { ProtectionBody, ProtectionCommand } from './protection-types.ts';
import { markStep, settingWrittenBy } from '../upgrades/step-write.ts';

const policyShape = z.object({
  hasCopies: z.boolean(),
  hasFailover: z.boolean(),
  pace: z.enum(['fast', 'patient']).exactOptional(),
  hasBackups: z.boolean(),
  usesOutside: z.boolean(),
  cron: name,
  zone: name,
  keep: count.min(1),
  proofDays: count,
  proofBudgetMiB: count,
  sites: z
    .object({
      isOn: z.boolean(),
      secret: bytes,
      cron: name.nullable(),
      quotaMiB: count,
      budgetMiB: count.nullable(),
    })
    .exactOptional(),
});

export const protectionArea: Area<ProtectionBody, ProtectionCommand> = {
  bodies: { 'protection.set': z.object({ policy: policyShape, stepAfter: count.exactOptional() }) },
  folds: {
    'protection.set': ({ protection }, op, { policy, ...mark }) => ({
      protection: settingWrittenBy(op, mark, protection, policy),
    }),
  },
  duties: ({ protection }) =>
    protection === undefined ? [] : [{ kind: 'protection', key: 'protection', needsDisk: true }],
  commands: {
    'protection.set': {
      home: anywhere,
      decide: ({ view, state }, { policy, isStep }) =>
        dequal(view.protection, policy)
          ? []
          : [
              {
                parents: headsOf(state.protection),
                body: { kind: 'protection.set', policy, ...markStep(isStep, state.protection) },
              },
            ],
    },
  },
};
