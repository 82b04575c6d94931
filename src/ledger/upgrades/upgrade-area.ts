import { anywhere, type Area } from '../area.ts';
import { headsOf, writtenBy } from '../register.ts';
import { upgradeBodies } from './upgrade-bodies.ts';
import {
  FAILED_STEPS,
  NOTE_LENGTH_MAX,
  type StepChoice,
  type StepRecord,
  type UpgradeBody,
  type UpgradeCommand,
} from './upgrade-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';

export const upgradeArea: Area<UpgradeBody, UpgradeCommand> = {
  bodies: upgradeBodies,
  folds: {
    'step.choose': ({ steps }, op, { step, choice }) => ({
      steps: {
        ...steps,
        choices: new Map(steps.choices).set(step, writtenBy(op, steps.choices.get(step), choice)),
      },
    }),
    'step.end': ({ steps }, op, { order, failure }) => ({
      steps: {
        ...steps,
        ends: new Map(steps.ends).set(order, writtenBy(op, steps.ends.get(order), failure)),
      },
    }),
    'upgrade.key': ({ upgrade }, op, { key }) => ({
      upgrade: { ...upgrade, key: writtenBy(op, upgrade.key, key) },
    }),
    'upgrade.set': ({ upgrade }, op, { target }) => ({
      upgrade: { ...upgrade, target: writtenBy(op, upgrade.target, target) },
    }),
    'upgrade.report': ({ upgrade }, op, { peer, report }) => {
      const register = writtenBy(op, upgrade.reports.get(peer), report);
      return { upgrade: { ...upgrade, reports: new Map(upgrade.reports).set(peer, register) } };
    },
  },
  duties: stepDuties,
  commands: {
    'step.choose': {
      home: anywhere,
      decide: ({ state, view }, { choices }) =>
        choices
          .filter(({ step, choice }) => !isRecorded(choice, view.steps?.get(step)))
          .map(({ step, choice }) => ({
            parents: headsOf(state.steps.choices.get(step)),
            body: { kind: 'step.choose', step, choice },
          })),
    },
    'step.end': {
      home: anywhere,
      decide: ({ state }, { step, order, failure }) =>
        state.steps.ends.get(order)?.some(({ value }) => value === null || failure !== null) === true
          ? []
          : [
              {
                parents: [order],
                body: { kind: 'step.end', step, order, failure: failure?.slice(0, NOTE_LENGTH_MAX) ?? null },
              },
            ],
    },
    'upgrade.key': {
      home: anywhere,
      decide: ({ state, view }, { key }) =>
        view.upgradeKey === key
          ? []
          : [{ parents: headsOf(state.upgrade.key), body: { kind: 'upgrade.key', key } }],
    },
    'upgrade.set': {
      home: anywhere,
      decide: ({ state, view }, { target }) =>
        view.upgrade?.id === target?.id
          ? []
          : [{ parents: headsOf(state.upgrade.target), body: { kind: 'upgrade.set', target } }],
    },
    'upgrade.report': {
      home: anywhere,
      decide: ({ state }, { peer, report }) => [
        { parents: headsOf(state.upgrade.reports.get(peer)), body: { kind: 'upgrade.report', peer, report } },
      ],
    },
  },
};

function stepDuties({ steps }: View): readonly Duty[] {
  const duty = { kind: 'upgrade-steps', needsDisk: true } as const;
  const records = [...(steps ?? [])];
  const duties: Duty[] = [];
  if (records.some(([, { tag }]) => tag === 'ordered'))
    duties.push({ ...duty, key: 'upgrade-steps', storesBlobs: true });
  // Only a step with a subject, which is a server, goes on after its failure.
  if (records.some(([id, { tag }]) => tag === 'failed' && id.includes(':')))
    duties.push({ ...duty, key: FAILED_STEPS });
  return duties;
}

/** An open order stays as it is, because clients repeat it without a new confirmation. */
function isRecorded(choice: StepChoice, record: StepRecord | undefined): boolean {
  return choice.tag === (record?.tag ?? 'open');
}
