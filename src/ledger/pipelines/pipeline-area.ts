import { atApp, type AppFold, type Area, type ClusterFold } from '../area.ts';
import { writtenBy } from '../register.ts';
import {
  configurePipeline,
  couple,
  createPromotion,
  promote,
  removePipeline,
  setPipeline,
  setReview,
} from './decide-pipeline.ts';
import { createSetup, settleSetup } from './decide-setup.ts';
import { applyPipeline, type OwnBody } from './fold-pipelines.ts';
import { applySetup } from './fold-setup.ts';
import { pipelineBodies } from './pipeline-bodies.ts';
import { pipelineDuties } from './pipeline-duties.ts';
import type { PipelineBody, PipelineCommand } from './pipeline-types.ts';
import { setupBodies } from './setup-bodies.ts';
import type { SetupBody, SetupCommand } from './setup-types.ts';

const foldPipeline: ClusterFold<OwnBody> = (state, op, body) => ({
  pipelines: applyPipeline(state.pipelines, op, body),
});

const foldSetup: AppFold<SetupBody> = (app, op, body) =>
  app.set({ setup: applySetup(app.state.setup, op, body) });

const atPipeline = ({ pipeline }: { readonly pipeline: string }): string => pipeline;

export const pipelineArea: Area<PipelineBody | SetupBody, PipelineCommand | SetupCommand> = {
  bodies: { ...pipelineBodies, ...setupBodies },
  folds: {
    'pipeline.set': foldPipeline,
    'pipeline.config': foldPipeline,
    'pipeline.review': foldPipeline,
    'pipeline.remove': foldPipeline,
    'promotion.create': foldPipeline,
    'coupling.set': (app, op, { coupling }) =>
      app.set({ coupling: writtenBy(op, app.state.coupling, coupling) }),
    'setup.create': foldSetup,
    'setup.settle': foldSetup,
  },
  commands: {
    'pipeline.set': {
      home: ({ name, pipeline }) => (name === undefined ? pipeline : `pipeline ${name}`),
      decide: setPipeline,
    },
    'pipeline.config': { home: atPipeline, decide: configurePipeline },
    'pipeline.review': { home: atPipeline, decide: setReview },
    'pipeline.remove': { home: atPipeline, decide: removePipeline },
    'coupling.set': { home: atApp, decide: couple },
    // The source app's home peer knows its latest release.
    'promotion.create': { home: ({ source }) => source, decide: createPromotion },
    'release.promote': { home: atApp, decide: promote },
    'setup.create': { home: ({ name, fallbackName }) => name ?? fallbackName, decide: createSetup },
    'setup.settle': { home: atApp, decide: settleSetup },
  },
  duties: pipelineDuties,
};
