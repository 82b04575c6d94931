/*
 * An app ends once it has left the trash and nothing is left to do for it. The fold then keeps only its remains in
 * memory: what names its backups and events, and what a host that was away needs to clean up.
 *
 * Nothing is lost. The whole state goes to disk with the next snapshot, and a late op is applied to that. Whether an app
 * has ended follows from the whole state alone, so the order of ops does not matter.
 */
import type { AppId, ClusterId, Epoch, OpId, PeerId } from '../../../ids.ts';
import { PROVIDER_VAR } from '../../../lib/databases/servers.ts';
import { isGone, type AddonRegisters } from '../../addons/fold-addon.ts';
import { digest } from '../../codec.ts';
import { LayeredMap } from '../../layered-map.ts';
import { headsOf, type Register } from '../../register.ts';
import { snapshotOfHeads } from '../../releases/fold-release.ts';
import { toRepository } from '../../repositories/fold-repository.ts';
import { sharingEmpties } from '../../sharing-empties.ts';
import { SnapshotDamage } from '../../snapshots/records.ts';
import { newApp, type AppState } from '../app-state.ts';

const MARK_LENGTH = 16;
/** Stands for what identifies an op, which takes more memory than most bodies. No command builds on these ops. */
const NO_OP = {
  id: '' as OpId,
  cluster: '' as ClusterId,
  author: '' as PeerId,
  epoch: '' as Epoch,
  seq: 0,
  parents: [],
  reading: { tag: 'unknown' },
  stamp: null,
} as const;
let blank: AppState | undefined;

/** Identifies what the trash holds of an app, so that an end covers no later destruction or dump. Null if it cannot end. */
export function endMark({ created, destroyed, trash, addons }: AppState): string | null {
  if (created === null || !destroyed || !addons.values().every(isGone)) return null;
  const dumps = addons.values().flatMap(({ dump }) => headsOf(dump));
  return digest([...headsOf(trash.fates), ...dumps].sort().join()).slice(0, MARK_LENGTH);
}

/** The state to which ops are applied. */
export function wholeOf(app: AppState): AppState {
  const whole = app.ended === undefined ? app : app.ended.whole.get('state');
  if (whole === undefined) throw new SnapshotDamage(`The ledger's snapshot lacks the app "${app.id}"`);
  return whole;
}

/** The state to keep in memory, given a whole state or loaded remains. */
export function keptOf(app: AppState): AppState {
  if (app.ended !== undefined) return remainsOf({ ...blankState(), ...app }, app.ended);
  if (app.trash.endMarks?.includes(endMark(app) ?? '') !== true) return app;
  const { config } = snapshotOfHeads(app.releases);
  return remainsOf(app, {
    whole: LayeredMap.empty<'state', AppState>().with(new Map([['state', app]])),
    // These vars tell that a backup of its volume is one of a database server.
    config: new Map(config.has(PROVIDER_VAR) ? config : []),
  });
}

function remainsOf(app: AppState, ended: NonNullable<AppState['ended']>): AppState {
  const { id, updatedAt, trash, name, owner, collaborators, group, ordered, ports, builds, setup } = app;
  const { created } = app;
  const empty = blankState();
  const kept = sharingEmpties({
    id,
    ended,
    created: created && { ...NO_OP, hlc: created.hlc, body: { ...created.body, app: id, request: null } },
    destroyed: true,
    updatedAt,
    trash: {
      ...trash,
      fates: withoutIds(trash.fates),
      ends: ports.size > 0 ? trash.ends : [],
      endMarks: [],
    },
    name: withoutIds(name),
    owner,
    collaborators,
    group,
    ordered,
    // The numbers and names of other apps depend on earlier claims.
    ports,
    addons: new Map([...app.addons].map(([addon, state]) => [addon, remainsOfAddon(state)])),
    volumes: new Map([...app.volumes].map(([volume, state]) => [volume, { ...state, backups: new Map() }])),
    // The output of a failed setup outlasts its app.
    builds,
    // These decide whether a pull request gets another review app.
    setup:
      setup.created === null
        ? empty.setup
        : {
            ...setup,
            created: { ...setup.created, body: { ...setup.created.body, env: {} } },
          },
    repository: toRepository(app.repository) === null ? empty.repository : app.repository,
  });
  // Inherited fields take no memory.
  const own = Object.entries(kept).filter(([field, value]) => value !== empty[field as keyof AppState]);
  return Object.assign(Object.create(empty) as AppState, Object.fromEntries(own));
}

function blankState(): AppState {
  return (blank ??= sharingEmpties(newApp('' as AppId)));
}

function remainsOfAddon(state: AddonRegisters): AddonRegisters {
  const { created } = state;
  return {
    ...state,
    created: created && { ...created, reading: NO_OP.reading },
    config: new Map(),
    rotation: [],
  };
}

function withoutIds<T>(register: Register<T>): Register<T> {
  return register.map((write) => ({ ...write, id: NO_OP.id }));
}
