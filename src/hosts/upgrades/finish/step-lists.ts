/* How the CLI and the dashboard read the list of steps. */
import type {
  UpgradeStepResource,
  UpgradeStepsResource,
  UpgradeStepState,
} from '../../../api/hosts/upgrade-step.ts';

/** Steps of one cluster: the user's own, or one of its sites. */
export type Batch = { readonly site: string | null; readonly steps: readonly UpgradeStepResource[] };

export type SiteNote = { readonly text: string; readonly sites: readonly string[] };

/** One kind of step, at all the sites where it has the same state. */
export type SharedStep = {
  readonly step: UpgradeStepResource;
  readonly batches: readonly Batch[];
  readonly sites: readonly string[];
  readonly notes: readonly SiteNote[];
};

export const STATE_WORDS = {
  pending: 'ready',
  manual: 'by hand',
  blocked: 'blocked',
  queued: 'queued',
  applying: 'applying',
  failed: 'failed',
  declined: 'declined',
} as const satisfies Record<UpgradeStepState, string>;

export const isUnderWay = ({ state }: UpgradeStepResource): boolean =>
  state === 'queued' || state === 'applying';
export const needsConsent = ({ state }: UpgradeStepResource): boolean =>
  state === 'pending' || state === 'failed';
export const isOpen = ({ state }: UpgradeStepResource): boolean => state !== 'declined';
export const kindOf = ({ id }: { readonly id: string }): string => id.split(':', 1)[0] ?? id;

/** The user's own cluster comes first. Clusters without such a step are left out. */
export function batchesOf(
  { steps, sites = [] }: UpgradeStepsResource,
  isChosen: (step: UpgradeStepResource) => boolean,
): readonly Batch[] {
  return [{ name: null, steps }, ...sites]
    .map((each) => ({ site: each.name, steps: each.steps.filter(isChosen) }))
    .filter((batch) => batch.steps.length > 0);
}

/** What the one confirmation covers. */
export function dueBatches(list: UpgradeStepsResource): readonly Batch[] {
  return batchesOf(list, (step) => needsConsent(step) || isUnderWay(step));
}

/** As in `3 steps here and 40 steps at 5 sites`. */
export function countSteps(batches: readonly Batch[]): string {
  const count = (some: readonly Batch[]): string => {
    const { length } = some.flatMap(({ steps }) => steps);
    return length === 1 ? '1 step' : `${length} steps`;
  };
  const own = batches.filter(({ site }) => site === null);
  const far = batches.filter(({ site }) => site !== null);
  if (far.length === 0) return count(own);
  const atSites = `${count(far)} at ${far.length === 1 ? far[0]?.site : `${far.length} sites`}`;
  return own.length === 0 ? atSites : `${count(own)} here and ${atSites}`;
}

export function sharedSteps({ sites = [] }: UpgradeStepsResource): readonly SharedStep[] {
  const all = sites.flatMap(({ name, steps }) => steps.map((step) => ({ name, step })));
  return [...Map.groupBy(all, ({ step }) => `${kindOf(step)} ${step.state}`).values()].flatMap((group) => {
    const first = group[0]?.step;
    if (first === undefined) return [];
    const bySite = Map.groupBy(group, ({ name }) => name);
    const id = group.every(({ step }) => step.id === first.id) ? first.id : kindOf(first);
    return {
      step: { ...first, id, note: null },
      batches: [...bySite].map(([site, each]) => ({ site, steps: each.map(({ step }) => step) })),
      sites: [...bySite.keys()],
      notes: groupNotes(group.map(({ name, step }) => ({ name, note: step.note }))),
    };
  });
}

export function groupNotes(
  sites: readonly { readonly name: string; readonly note: string | null }[] = [],
): readonly SiteNote[] {
  return [...Map.groupBy(sites, ({ note }) => note)].flatMap(([text, group]) =>
    text === null ? [] : { text, sites: [...new Set(group.map(({ name }) => name))] },
  );
}
