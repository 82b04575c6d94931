import { fromValues } from '../../lib/collections/from-values.ts';
import type { AppId, ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import { privilegesOf, type Privilege } from './privileges.ts';

/** A sidecar runs in the network of another dyno, which is its lender. */
export type Lender = { readonly app: string; readonly type: string };

export type NetworkMode =
  | { readonly tag: 'own' | 'host' | 'none' }
  | { readonly tag: 'sidecar'; readonly lender: Lender };

export type SidecarType = { readonly app: AppId; readonly type: ProcessType; readonly lender: Lender };

type Rules = { readonly privileges?: readonly Privilege[]; readonly isOffline?: boolean } | null | undefined;

/** Of conflicting settings, the one with the least reach wins. */
export function networkModeOf(rules: Rules): NetworkMode {
  if (rules?.isOffline === true) return { tag: 'none' };
  const [lender] = privilegesOf(rules, 'network_of');
  if (lender !== undefined) return { tag: 'sidecar', lender: { app: lender.app, type: lender.type } };
  return { tag: privilegesOf(rules, 'host_network').length > 0 ? 'host' : 'own' };
}

export function lenderOf(rules: Rules): Lender | undefined {
  const mode = networkModeOf(rules);
  return mode.tag === 'sidecar' ? mode.lender : undefined;
}

/** A one-off dyno with its own privileges still stays behind the VPN of the main process type. */
export function withInheritedNetwork(own: Rules, inherited: Rules): readonly Privilege[] | undefined {
  if (own?.privileges === undefined) return inherited?.privileges;
  if (networkModeOf(own).tag !== 'own') return own.privileges;
  return [...own.privileges, ...privilegesOf(inherited, 'network_of')];
}

export const sidecarTypes: (apps: View['apps']) => readonly SidecarType[] = fromValues(
  ({ id, containers, destroyed }: App) =>
    [...containers].flatMap(([type, container]) => {
      const lender = lenderOf(container);
      return lender === undefined || destroyed ? [] : [{ app: id, type, lender }];
    }),
);
