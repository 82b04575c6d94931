import type { Logger } from 'pino';
import type { AppId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { RouterHandle } from '../../src/interfaces/router.ts';
import { STOPPED_REUSE } from '../../src/ledger/traffic/stopped-reuse.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import type { Chores } from '../lib/chores/chores.ts';

type Parts = {
  readonly router: Pick<RouterHandle, 'onStrayBytes'>;
  readonly localPeer: Pick<LocalPeer, 'view' | 'command'>;
  readonly chores: Chores;
  readonly log: Logger;
};

/** Turns off an app's connection reuse for the whole cluster when this host's router reports stray bytes. */
export function stopReuseOnStrayBytes(parts: Parts): void {
  const stopping = new Set<AppId>();
  const chore = parts.chores.keepEach({
    name: 'turn off connection reuse',
    due: () => stopping,
    workOf: (id) => `turn off connection reuse for ${parts.localPeer.view().apps.get(id)?.name ?? id}`,
    untilNotDue: true,
    retry: { firstMs: 1_000, maxMs: 30_000 },
    run: (id) => stopReuse(parts, id).then(() => stopping.delete(id)),
  });
  parts.router.onStrayBytes((id) => {
    stopping.add(id);
    chore.wake();
  });
}

async function stopReuse({ localPeer, log }: Parts, id: AppId): Promise<void> {
  const app = localPeer.view().apps.get(id);
  const keepalive = app?.routing.get('keepalive');
  if (app === undefined || app.destroyed || keepalive === 'off' || keepalive === STOPPED_REUSE) return;
  await localPeer.command({ type: 'routing.set', app: id, changes: { keepalive: STOPPED_REUSE } }, BY_KITH);
  log.warn({ app: app.name }, 'dyno sent stray bytes; connection reuse is now off');
}
