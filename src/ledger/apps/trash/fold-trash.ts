import type { Folds } from '../../area.ts';
import type { FoldOp } from '../../fold-op.ts';
import { compareHlc } from '../../hlc.ts';
import { writtenBy } from '../../register.ts';
import type { AppEdit } from '../app-edit.ts';
import type { Fate, TrashBody } from './trash-types.ts';
import { fateOf } from './trash-state.ts';

export const trashFolds: Folds<TrashBody> = {
  'app.destroy': (app, op, { project = null, copies }) =>
    record(app, op, { tag: 'destroyed', at: op.hlc.ms, user: op.actor ?? null, project }, copies),
  'app.restore': (app, op, { name, entry, losses }) => {
    // A new claim to the name, so that an app that has had it for longer keeps it.
    app.set({ name: writtenBy(op, app.state.name, name) });
    record(app, op, { tag: 'restored', at: op.hlc.ms, entry, losses, after: op.parents });
  },
  'app.end': (app, _op, { mark }) => {
    const { trash } = app.state;
    app.set({ trash: { ...trash, endMarks: [...new Set(trash.endMarks).add(mark)].sort() } });
  },
  'app.purge': (app, op) => record(app, op, { tag: 'purged', at: op.hlc.ms }),
};

function record(app: AppEdit, op: FoldOp, fate: Fate, copies?: readonly string[]): void {
  const { fates, ends, wasRestored, givenUp = [] } = app.state.trash;
  const trash = {
    ...app.state.trash,
    ...(copies && { givenUp: new Set([...givenUp, ...copies]) }),
    fates: writtenBy(op, fates, fate),
    ends: fate.tag === 'destroyed' ? [...ends, op.hlc].sort(compareHlc) : ends,
    wasRestored: wasRestored || fate.tag === 'restored',
  };
  app.set({ trash, destroyed: fateOf(trash)?.tag !== 'restored' });
  app.hasNewName = app.hasNewPorts = true;
}
