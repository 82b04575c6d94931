import { atApp, type AppFold, type Area } from '../area.ts';
import { addLogDrain, removeLogDrain, setLogDrain } from './decide-drain.ts';
import { logDrainBodies } from './drain-bodies.ts';
import { logDrainDuties } from './drain-duties.ts';
import type { LogDrainBody, LogDrainCommand } from './drain-types.ts';
import { applyLogDrain } from './fold-drain.ts';

const foldDrain: AppFold<LogDrainBody> = (app, op, body) =>
  app.change('drains', body.drain, (drain) => applyLogDrain(drain, op, body));

export const logDrainArea: Area<LogDrainBody, LogDrainCommand> = {
  bodies: logDrainBodies,
  folds: { 'drain.add': foldDrain, 'drain.remove': foldDrain },
  commands: {
    'drain.add': { home: atApp, decide: addLogDrain },
    'drain.set': { home: atApp, decide: setLogDrain },
    'drain.remove': { home: atApp, decide: removeLogDrain },
  },
  duties: logDrainDuties,
};
