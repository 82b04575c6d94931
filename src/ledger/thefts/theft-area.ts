import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { name, peer } from '../body-fields.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import { dismissSecrets, markReady, reportTheft } from './decide-theft.ts';
import { mayReplace } from './exposed.ts';
import type { TheftBody, TheftCommand } from './theft-types.ts';

export const theftArea: Area<TheftBody, TheftCommand> = {
  bodies: {
    'theft.report': z.object({ peer, logins: z.array(name), identities: z.array(peer) }),
    'theft.key': z.object({ key: name, without: z.array(peer) }),
    'theft.ready': z.object({}),
    'theft.dismiss': z.object({ secrets: z.array(name) }),
  },
  folds: {
    'theft.report': ({ thefts }, { id }, body) => {
      const known = thefts.hosts.get(body.peer) ?? id;
      const hosts = new Map(thefts.hosts).set(body.peer, known < id ? known : id);
      const identities = new Set([...thefts.identities, ...body.identities]);
      return {
        thefts: { ...thefts, hosts, identities, logins: new Set([...thefts.logins, ...body.logins]) },
      };
    },
    'theft.key': ({ thefts }, _, { key, without }) => {
      const agreed = without.filter((host) => thefts.keys.get(key)?.includes(host) !== false).toSorted();
      return { thefts: { ...thefts, keys: new Map(thefts.keys).set(key, agreed) } };
    },
    'theft.ready': ({ thefts }) => ({ thefts: { ...thefts, isReady: true } }),
    'theft.dismiss': ({ thefts }, _, { secrets }) => ({
      thefts: { ...thefts, dismissed: new Set([...thefts.dismissed, ...secrets]) },
    }),
  },
  commands: {
    'theft.report': { home: anywhere, decide: reportTheft },
    'theft.ready': { home: anywhere, decide: markReady },
    'theft.dismiss': { home: anywhere, decide: dismissSecrets },
  },
  duties: theftDuties,
};

/** The duty returns if a key from the other side of a split becomes the current one. */
function theftDuties(view: View): readonly Duty[] {
  if (view.thefts === undefined || mayReplace(view)) return [];
  const key = `theft/${view.thefts.hosts.size}/${view.dataKey}`;
  return [{ kind: 'theft', key, needsDisk: true }];
}
