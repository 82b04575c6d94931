import { APP_SOURCE } from '../folders.ts';
import { moveTo, type FilesRound, type FilesRounds } from './round.ts';

export const RELEASE: FilesRound = {
  about: 'A new build is released while event streams are open',
  failsNothing: true,
  async run(files) {
    await files.kith('builds:create', '--source', APP_SOURCE);
    await files.kith('ps:wait');
  },
};

const MOVE: FilesRound = {
  about: 'The volume moves to its copy, then to a host without one',
  failsNothing: true,
  async run(files, { holder }) {
    await moveTo(files, holder);
    await moveTo(files, (await files.ready()).third);
  },
};

export const DRAIN: FilesRound = {
  about: 'The writer is drained',
  failsNothing: true,
  async run(files, { writer, holder }) {
    await writer.kith('peers:drain', writer.name);
    await files.servedBy(holder);
    await writer.kith('peers:drain', writer.name, '--off');
  },
};

export const STOP: FilesRound = {
  about: 'The writer shuts down',
  failsNothing: true,
  async run(files, { writer, holder }) {
    await files.endAgent(writer, 'SIGTERM');
    await files.cutPower(writer);
    await files.servedBy(holder);
  },
};

export const PLANNED_ROUNDS: FilesRounds = {
  'two-stop': { ...STOP, hosts: 2 },
  'tied-move': { ...MOVE, about: 'Two tied volumes move twice', isTied: true },
  'tied-drain': { ...DRAIN, about: 'The writer of two tied volumes is drained', isTied: true },
  'planned-release': RELEASE,
  'planned-move': MOVE,
  'planned-drain': DRAIN,
  'planned-stop': STOP,
};
