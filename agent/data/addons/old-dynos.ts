import type { AddonId } from '../../../src/ids.ts';
import { attachmentsOf } from '../../../src/ledger/addons/attachments.ts';
import { hasNewestAddonVars } from '../../../src/ledger/traffic/addon-changes.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';

/**
 * Whether an app with this add-on still runs a dyno or one-off dyno that may hold old config
 * values. A peer that is unresponsive but not yet down is assumed to run what it last reported.
 */
export function oldDynosRun(localPeer: Pick<LocalPeer, 'view' | 'peers'>, addon: AddonId): boolean {
  const apps = new Map(attachmentsOf(localPeer.view(), addon).map(({ app }) => [app.id, app]));
  return localPeer.peers().some(({ verdict, facts }) => {
    if (verdict === 'down' || verdict === 'gone' || facts === null) return false;
    return [...facts.dynos, ...facts.oneOffs].some((dyno) => {
      const app = apps.get(dyno.app);
      return app !== undefined && (awaitsRelease(app) || !hasNewestAddonVars(app, dyno));
    });
  });
}

/** A release command holds back all later releases, including the one with the new values. */
function awaitsRelease({ heads, releases }: App): boolean {
  return heads.some((head) => releases.get(head)?.status === 'pending');
}
