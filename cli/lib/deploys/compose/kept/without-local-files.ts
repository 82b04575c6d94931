import type { ProjectSource } from '../../../../../src/api/projects/project.ts';
import { fingerprint } from '../../../../../src/lib/settings/compose-marker.ts';
import type { Plan, ServicePlan } from '../plan/plan-types.ts';

/** Makes a plan from kept files leave alone what was built or copied. Applying it reads no disk and runs no git. */
export function withoutLocalFiles(plan: Plan, builds: ProjectSource['builds']): Plan {
  return {
    ...plan,
    services: plan.services.map((each) =>
      each.source.tag === 'image'
        ? each
        : { ...each, source: { tag: 'built', isOutdated: builds[each.service] !== buildPrint(each) } },
    ),
    stores: plan.stores.map((store) =>
      store.seed === null ? store : { ...store, seed: null, lacksSeed: true },
    ),
  };
}

/** Covers all that goes into a build, except for the context's files. */
export function buildPrint({ source, type, command, sealed }: ServicePlan): string {
  return fingerprint([source, type, sealed?.command ?? command]);
}
