import type { AppId, PeerId, ProcessType } from '../../../ids.ts';
import { mayCopyUseReserve } from '../../../lib/limits/disk-reserve.ts';
import type { App } from '../../apps/app-types.ts';
import { updateContainer } from '../../containers/decide-container.ts';
import { type Lender, sidecarTypes } from '../../containers/network-mode.ts';
import type { Privilege } from '../../containers/privileges.ts';
import type { Fold } from '../../fold-state.ts';
import { checksOf } from '../../health-checks/checks-of.ts';
import { setUpdates } from '../../images/decide-images.ts';
import type { OpDraft } from '../../op.ts';
import { headsOf } from '../../register.ts';
import { currentSlug } from '../../releases/current-release.ts';
import type { View } from '../../view.ts';
import { mustVolume } from '../../volumes/decide-volume.ts';
import { mirrorOf } from '../../volumes/holders.ts';

/**
 * Sidecars of a VPN with a health check did not wait for a tunnel, and a VPN server never has one. The ledger cannot tell
 * a server from a client, so the lender's host takes the setting back once it sees a tunnel.
 */
export function spareSidecars(fold: Fold): readonly OpDraft[] {
  const { view } = fold;
  return sidecarTypes(view.apps).flatMap(({ app, type, lender }) => {
    const { containers } = view.apps.get(app) as App;
    const isChosen = containers.get(type)?.settings.needsTunnel !== undefined;
    if (isChosen || !isCheckedVpn(view, lender)) return [];
    const settings = { needsTunnel: false, isTunnelGuessed: true };
    return updateContainer(fold, { type: 'container.update', app, process: type, settings, files: {} });
  });
}

function isCheckedVpn(view: View, lender: Lender): boolean {
  const [app, type] = [view.apps.get(lender.app as AppId), lender.type as ProcessType];
  if (app?.containers.get(type)?.privileges?.some(managesNetwork) !== true) return false;
  return checksOf(app, currentSlug(app), type).checks.length > 0;
}

function managesNetwork(privilege: Privilege): boolean {
  if (privilege.kind === 'capability') return ['NET_ADMIN', 'ALL'].includes(privilege.name);
  return privilege.kind === 'privileged';
}

/** A copy goes on inside a disk's reserve only if its wish names that host. */
export function nameHolders(fold: Fold, inReserve: readonly PeerId[]): readonly OpDraft[] {
  return liveApps(fold).flatMap(({ id: app, volumes }) =>
    [...volumes.values()].flatMap((volume) => {
      const { state } = mustVolume(fold, app, volume.id);
      const wouldStop = (peer: PeerId | undefined): peer is PeerId =>
        peer !== undefined && inReserve.includes(peer) && !mayCopyUseReserve({}, volume, peer);
      const about = { app, volume: volume.id };
      const drafts: OpDraft[] = [];
      const [holder, follower] = [mirrorOf(volume)?.peer, volume.roles?.follower?.peer];
      if (volume.mirror?.isOn === true && wouldStop(holder)) {
        const { failover, inherits } = volume.mirror;
        const wish = {
          isOn: true,
          peer: holder,
          failover,
          ...(inherits && { inherits: 'failover' as const }),
        };
        drafts.push({ parents: headsOf(state.mirror), body: { kind: 'volume.mirror', ...about, wish } });
      }
      const known = state.replication[0]?.value;
      if (known?.isOn === true && wouldStop(follower)) {
        const wish = { ...known, peer: follower };
        drafts.push({
          parents: headsOf(state.replication),
          body: { kind: 'volume.replicate', ...about, wish },
        });
      }
      return drafts;
    }),
  );
}

export function savePoints(fold: Fold): readonly OpDraft[] {
  return liveApps(fold).flatMap(({ id: app, imageUpdates: updates }) =>
    updates?.isAutomatic === true
      ? setUpdates(fold, { type: 'image.updates', app, updates: { ...updates, savesPoint: true } })
      : [],
  );
}

/** An admin who refused a week of logs did not want personal data to stay that long. */
export function shortenLogs({ view }: Fold): readonly OpDraft[] {
  return view.logHours === undefined ? [{ parents: [], body: { kind: 'logs.retention', hours: 24 } }] : [];
}

/** Without `strict-deploys`, sites went back from every failed release. */
export function keepGoingBack(fold: Fold): readonly OpDraft[] {
  return liveApps(fold).flatMap(({ id: subject }): OpDraft[] => {
    const register = fold.state.rollouts.subjects.get(subject)?.plan;
    const plan = register?.[0]?.value;
    if (plan === undefined || plan.alwaysGoesBack === true) return [];
    const body = { kind: 'rollout.plan', subject, plan: { ...plan, alwaysGoesBack: true } } as const;
    return [{ parents: headsOf(register), body }];
  });
}

function liveApps({ view }: Fold): readonly App[] {
  return [...view.apps.values()].filter(({ destroyed }) => !destroyed);
}
