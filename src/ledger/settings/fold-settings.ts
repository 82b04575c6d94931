import type { Register } from '../register.ts';
import type { View } from '../view.ts';
import {
  CLUSTER_SETTINGS,
  type ClusterSetting,
  RELEASE_CHECK,
  SAFEGUARDS,
  type Safeguard,
  RESTORED_STANDINGS,
} from './setting-types.ts';

/** The choices that admins made, by safeguard. */
export type SafeguardsState = ReadonlyMap<string, Register<boolean>>;

export function toSafeguards(state: SafeguardsState): ReadonlySet<Safeguard> {
  const choices = new Set<Safeguard>(CLUSTER_SETTINGS);
  return new Set<Safeguard>(SAFEGUARDS).difference(choices).union(toSettings(state));
}

/** The settings that are on. */
export function toSettings(state: SafeguardsState): ReadonlySet<ClusterSetting> {
  return new Set(CLUSTER_SETTINGS.filter((name) => state.get(name)?.[0]?.value ?? true));
}

export function toStanding(state: SafeguardsState): Pick<View, 'standing'> {
  const standing = RESTORED_STANDINGS.find((name) => state.get(name)?.[0]?.value === true);
  return standing === undefined ? {} : { standing };
}

export function toReleaseCheck(state: SafeguardsState): Pick<View, 'checksReleases'> {
  return state.get(RELEASE_CHECK)?.[0]?.value === true ? { checksReleases: true } : {};
}

export function toLaterSafeguards(
  state: SafeguardsState,
  founded: readonly string[] = [],
): View['laterSafeguards'] {
  const later = SAFEGUARDS.filter((name) => !founded.includes(name));
  return later.length === 0
    ? undefined
    : new Map(later.map((name) => [name, state.has(name) ? 'chosen' : 'open']));
}

/** Whether the cluster is older than the safeguard. The founding op has no other sign of its version. */
export function predates({ laterSafeguards }: Pick<View, 'laterSafeguards'>, name: Safeguard): boolean {
  return laterSafeguards?.has(name) === true;
}
