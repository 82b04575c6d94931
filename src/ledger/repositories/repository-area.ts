import { anywhere, type AppFold, type Area } from '../area.ts';
import { askRepository, reportRepository, setRepository, updateRepository } from './decide-repository.ts';
import { applyRepository } from './fold-repository.ts';
import { repositoryBodies } from './repository-bodies.ts';
import { repositoryDuties } from './repository-duties.ts';
import type { RepositoryBody, RepositoryCommand } from './repository-types.ts';

const foldRepository: AppFold<RepositoryBody> = (app, op, body) =>
  app.set({ repository: applyRepository(app.state.repository, op, body) });

export const repositoryArea: Area<RepositoryBody, RepositoryCommand> = {
  bodies: repositoryBodies,
  folds: {
    'repository.set': foldRepository,
    'repository.ask': foldRepository,
    'repository.report': foldRepository,
  },
  commands: {
    'repository.set': { home: anywhere, decide: setRepository },
    'repository.update': { home: anywhere, decide: updateRepository },
    'repository.ask': { home: anywhere, decide: askRepository },
    'repository.report': { home: anywhere, decide: reportRepository },
  },
  duties: repositoryDuties,
};
