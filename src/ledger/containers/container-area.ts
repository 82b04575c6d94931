import { atApp, type AppFold, type Area } from '../area.ts';
import { containerBodies } from './container-bodies.ts';
import type { ContainerBody, ContainerCommand } from './container-types.ts';
import { updateContainer } from './decide-container.ts';
import { applyContainer } from './fold-container.ts';

const fold: AppFold<ContainerBody> = (app, op, body) =>
  app.change('containers', body.type, (state) => applyContainer(state, op, body));

export const containerArea: Area<ContainerBody, ContainerCommand> = {
  bodies: containerBodies,
  folds: {
    'container.set': fold,
    'container.root': fold,
    'container.privileges': fold,
    'container.file': fold,
  },
  commands: { 'container.update': { home: atApp, decide: updateContainer } },
};
