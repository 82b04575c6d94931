import { anywhere, type Area, type ClusterFold } from '../area.ts';
import { reportHistory, setHistory } from './decide-history.ts';
import { applyHistory } from './fold-history.ts';
import { historyBodies } from './history-bodies.ts';
import { historyDuties } from './history-duties.ts';
import type { HistoryBody, HistoryCommand } from './history-types.ts';

const fold: ClusterFold<HistoryBody> = (state, op, body) => ({
  histories: applyHistory(state.histories, op, body),
});

export const historyArea: Area<HistoryBody, HistoryCommand> = {
  bodies: historyBodies,
  folds: { 'history.set': fold, 'history.report': fold },
  commands: {
    'history.set': { home: anywhere, decide: setHistory },
    'history.report': { home: anywhere, decide: reportHistory },
  },
  duties: historyDuties,
};
