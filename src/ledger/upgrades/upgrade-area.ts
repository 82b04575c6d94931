import { anywhere, type Area } from '../area.ts';
import { headsOf, writtenBy } from '../register.ts';
import { upgradeBodies } from './upgrade-bodies.ts';
import type { UpgradeBody, UpgradeCommand } from './upgrade-types.ts';

export const upgradeArea: Area<UpgradeBody, UpgradeCommand> = {
  bodies: upgradeBodies,
  folds: {
    'upgrade.key': ({ upgrade }, op, { key }) => ({
      upgrade: { ...upgrade, key: writtenBy(op, upgrade.key, key) },
    }),
    'upgrade.set': ({ upgrade }, op, { target }) => ({
      upgrade: { ...upgrade, target: writtenBy(op, upgrade.target, target) },
    }),
    'upgrade.report': ({ upgrade }, op, { peer, report }) => {
      const register = writtenBy(op, upgrade.reports.get(peer), report);
      return { upgrade: { ...upgrade, reports: new Map(upgrade.reports).set(peer, register) } };
    },
  },
  commands: {
    'upgrade.key': {
      home: anywhere,
      decide: ({ state, view }, { key }) =>
        view.upgradeKey === key
          ? []
          : [{ parents: headsOf(state.upgrade.key), body: { kind: 'upgrade.key', key } }],
    },
    'upgrade.set': {
      home: anywhere,
      decide: ({ state, view }, { target }) =>
        view.upgrade?.id === target?.id
          ? []
          : [{ parents: headsOf(state.upgrade.target), body: { kind: 'upgrade.set', target } }],
    },
    'upgrade.report': {
      home: anywhere,
      decide: ({ state }, { peer, report }) => [
        { parents: headsOf(state.upgrade.reports.get(peer)), body: { kind: 'upgrade.report', peer, report } },
      ],
    },
  },
};
