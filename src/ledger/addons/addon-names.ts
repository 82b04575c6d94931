import type { AddonId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import { oneAfterAnother, settleClaims, type LastingClaim } from '../lasting-claims.ts';
import { freeName } from '../names.ts';
import { isGone, type AddonRegisters } from './fold-addon.ts';
import { heirId } from '../apps/trash/heirs.ts';
import { compareHlc } from '../hlc.ts';

const NAME_LENGTH_MAX = 100;

type NameClaim = LastingClaim<string> & { readonly holder: AddonId };

/**
 * Assigns each add-on a unique name. If two peers assigned the same name concurrently, the earlier add-on keeps it and
 * the later becomes `name-xxxx`, with enough of its id to be unique. The suffix stays until an explicit rename, even if
 * the name becomes free, because users and scripts rely on it.
 */
export function assignAddonNames(apps: Iterable<AppState>): ReadonlyMap<AddonId, string> {
  const claims = [...apps].flatMap(({ addons }) =>
    [...addons].flatMap(([addon, state]) =>
      claimsOf(addon, state, addons.size > 1 ? addons.get(heirId(addon)) : undefined),
    ),
  );
  const settled = settleClaims(claims, ({ holder, value }: NameClaim, isTaken) =>
    freeName(value, holder, isTaken, NAME_LENGTH_MAX),
  );
  return new Map([...settled].map(([{ holder }, name]) => [holder, name]));
}

/** The names requested for an add-on, oldest first. */
function claimsOf(holder: AddonId, state: AddonRegisters, heir?: AddonRegisters): readonly NameClaim[] {
  const { created, name, renames, settled } = state;
  if (created === null) return [];
  const first = { id: created.id, hlc: created.hlc, value: created.body.name };
  const all = oneAfterAnother([first, ...renames], name[0] ?? first);
  const ends = [isGone(state) ? settled[0]?.hlc : undefined, heir?.created?.hlc];
  const [end = null] = ends.filter((each) => each !== undefined).sort(compareHlc);
  return all.map((each, at) => ({ ...each, holder, until: all[at + 1]?.hlc ?? end }));
}
