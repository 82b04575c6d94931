import { STAGES, type Stage } from '../../../src/ledger/pipelines/pipeline-types.ts';
import type { AppResource } from '../../../src/api/app.ts';
import type { CouplingResource, PipelineResource } from '../../../src/api/pipelines/pipeline.ts';
import type { Client } from '../api/client.ts';
import { CliError, UsageError } from '../line/cli-error.ts';

/** The stages in promotion order. */
const PROMOTED: readonly Stage[] = ['development', 'staging', 'production'];

export const STAGE_FLAG = { short: 's', value: 'STAGE', summary: `one of ${STAGES.join(', ')}` } as const;

export const PIPELINE_FLAG = {
  short: 'p',
  value: 'PIPELINE',
  summary: 'name or id of the pipeline',
} as const;

export function pipelinePath<Rest extends string = ''>(
  pipeline: string,
  rest: Rest = '' as Rest,
): `/pipelines/${string}${Rest}` {
  return `/pipelines/${encodeURIComponent(pipeline)}${rest}`;
}

export function mustPipelineFlag(pipeline: string | undefined): string {
  if (pipeline !== undefined) return pipeline;
  throw new UsageError('No pipeline specified', 'Specify one with --pipeline');
}

/** The stage from the flag, or else inferred from an app name such as `blog-staging`. */
export function stageFor(flag: string | undefined, app: string): Stage {
  const named = STAGES.find((each) => each === flag);
  if (named !== undefined) return named;
  if (flag !== undefined)
    throw new UsageError(`Unknown stage "${flag}"`, `Available stages: ${STAGES.join(', ')}`);
  if (/-(stag(e|ing)|stg)$/.test(app)) return 'staging';
  if (/-(dev|devel|development)$/.test(app)) return 'development';
  return 'production';
}

/** The app's pipeline and stage. */
export function couplingOf(api: Client, app: string): Promise<CouplingResource> {
  return api.get(`/apps/${encodeURIComponent(app)}/pipeline-couplings`);
}

export type Place = { readonly stage: Stage; readonly app: AppResource };

/** The apps of a pipeline, by stage. */
export async function placesIn(api: Client, pipeline: string): Promise<readonly Place[]> {
  const couplings = await api.get(pipelinePath(pipeline, '/pipeline-couplings'));
  const ids = couplings.map(({ app }) => app.id);
  const { body: apps } = await api.search('/filters/apps', { in: { id: ids } });
  return couplings.flatMap(({ app, stage }) => {
    const found = apps.find(({ id }) => id === app.id);
    return found === undefined ? [] : [{ stage, app: found }];
  });
}

/** The apps in the next stage. */
export function downstreamOf(places: readonly Place[], { app, stage }: CouplingResource): readonly Place[] {
  const next = PROMOTED[PROMOTED.indexOf(stage) + 1];
  if (next === undefined || !PROMOTED.includes(stage)) {
    throw new CliError(`${app.name} has no downstream apps: it is in the ${stage} stage`, {
      hint: 'Specify target apps with --to',
    });
  }
  const found = places.filter((place) => place.stage === next);
  if (found.length > 0) return found;
  throw new CliError(`${app.name} has no downstream apps: the ${next} stage is empty`, {
    hint: 'Add one: kith pipelines:add PIPELINE -a APP',
  });
}

export async function findPipeline(api: Client, named: string): Promise<PipelineResource> {
  return api.get(pipelinePath(named));
}
