import type { Area } from '../area.ts';
import { setGroup } from './decide-group.ts';
import { groupBodies } from './group-bodies.ts';
import type { GroupBody, GroupCommand } from './group-types.ts';
import { applyGroup } from './fold-group.ts';

export const groupArea: Area<GroupBody, GroupCommand> = {
  bodies: groupBodies,
  folds: { 'group.set': (app, op, { group }) => app.set({ group: applyGroup(app.state.group, op, group) }) },
  // Names are unique across apps, so these commands share one home peer.
  commands: { 'group.set': { home: () => 'the groups', decide: setGroup } },
};
