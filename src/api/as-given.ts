/*
 * Tools such as Terraform compare what they sent with what they read, and replace a resource that differs. A value that
 * Kith has no use for, or knows by another name, therefore reads back as it was given.
 */

import { parseSize } from '../dyno-sizes.ts';
import type { Given } from '../ledger/given.ts';
import { planForHeroku, serviceForHeroku } from '../lib/databases/heroku-names.ts';
import type { AddonResource } from './addons/addon.ts';
import type { AppResource } from './app.ts';
import type { FormationResource } from './dynos/formation.ts';
import { uuidOf } from '../lib/names/uuids.ts';
import type { PipelineResource } from './pipelines/pipeline.ts';
import { regionRef, stackRef } from './stack.ts';
import type { BuildResource } from './deploys/build.ts';
import { buildpackRef } from './deploys/buildpack-installation.ts';

/** The keys of an app's values that belong to one of its parts. */
export const planKey = (addon: string): string => `plan ${addon}`;
export const sizeKey = (type: string): string => `size ${type}`;

export function appAsGiven(
  app: AppResource,
  { region, stack, team, space, internal_routing }: Given,
): AppResource {
  const owner = team === undefined ? null : { id: app.team.id, name: team };
  return {
    ...app,
    ...(region !== undefined && { region: regionRef(region) }),
    ...(stack !== undefined && { stack: stackRef(stack), build_stack: stackRef(stack) }),
    ...(owner !== null && { team: owner, organization: owner }),
    ...(space !== undefined && { space: { id: uuidOf('space', space), name: space, shield: false } }),
    ...(internal_routing !== undefined && { internal_routing: true }),
  };
}

/** A plan or size can change without a request that names it. The given name then no longer applies. */
export function addonAsGiven(addon: AddonResource, given: Given): AddonResource {
  const name = given[planKey(addon.id)];
  if (name === undefined) return addon;
  const [herokuService = '', plan = ''] = name.split(':');
  const service = serviceForHeroku(herokuService);
  const applies = [plan, planForHeroku(service, plan)].some(
    (each) => `${service}:${each}` === addon.plan.name,
  );
  return applies ? { ...addon, plan: { ...addon.plan, name } } : addon;
}

export function formationAsGiven(entry: FormationResource, given: Given): FormationResource {
  const name = given[sizeKey(entry.type)];
  if (name === undefined || parseSize(name)?.name !== entry.size) return entry;
  return { ...entry, size: name, dyno_size: { id: uuidOf('dyno-size', entry.size), name } };
}

/** A build records the buildpacks that it has run, and Kith's own stand for Heroku's URLs. */
export function buildAsGiven(build: BuildResource, { buildpacks }: Given): BuildResource {
  return buildpacks === undefined
    ? build
    : { ...build, buildpacks: buildpacks.split('\n').map(buildpackRef) };
}

export function pipelineAsGiven(
  pipeline: PipelineResource,
  { owner_id, owner_type }: Given,
): PipelineResource {
  if (owner_id === undefined || owner_type === undefined) return pipeline;
  return { ...pipeline, owner: { ...pipeline.owner, id: owner_id, type: owner_type } };
}

/**
 * The name to read back for a plan, or null if it is Kith's own.
 * @param meant the plan that Kith has found for `asked`
 */
export function givenPlan(
  asked: string,
  meant: { readonly service: string; readonly plan: string },
): string | null {
  const [service = '', plan = meant.plan] = asked.split(':');
  const isOwn = service === meant.service && plan === meant.plan;
  return isOwn || serviceForHeroku(service) !== meant.service ? null : `${service}:${plan}`;
}

/** The name to read back for a size that Kith lacks, in Heroku's spelling. Heroku itself expands short names like `2x`. */
export function givenSize(asked: string): string | null {
  const name = asked.trim().toUpperCase();
  if (!/^(?:FREE|HOBBY|PRIVATE|SHIELD)/.test(name)) return null;
  return name.replace(/(?<=^.)[A-Z]+/, (rest) => rest.toLowerCase());
}
