/* The steps that only an order with `creates` has. */
import { declaredName, mayKeepOn, takenPaths } from '../../../../src/dynos/containers/plan-declared.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { ProcessType } from '../../../../src/ids.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { KeepOrder, KeepPart } from '../../../../src/interfaces/unkept-files.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';

type Peer = Pick<LocalPeer, 'self' | 'view' | 'command' | 'when'>;

const READY_MS = 10_000;

/** A volume that exists is left as it is, because another host may have been first. */
export async function createDeclared(localPeer: Peer, order: KeepOrder): Promise<void> {
  for (const { volume, copy, path } of order.parts) {
    const app = localPeer.view().apps.get(order.app);
    if (app?.destroyed !== false || app.destroyedVolumes.has(volume) || app.volumes.get(volume)?.ready)
      continue;
    const [name, place] = [declaredName(app, volume, path), { peer: localPeer.self, copy }];
    if (!app.volumes.has(volume))
      await localPeer.command({ type: 'volume.create', app: app.id, volume, name, place }, BY_KITH);
    const isReady = (): boolean => localPeer.view().apps.get(app.id)?.volumes.get(volume)?.ready === true;
    if (!(await localPeer.when(isReady, { withinMs: READY_MS })))
      throw new PlatformError(
        'unavailable',
        `The volume for ${JSON.stringify(path)} is not ready on its host`,
      );
  }
}

/** False if the owner has since set a mount or a pin that conflicts. A refused mount would keep the dynos waiting. */
export function mayMount(localPeer: Peer, order: KeepOrder, part: KeepPart): boolean {
  const view = localPeer.view();
  const app = view.apps.get(order.app);
  const volume = app?.volumes.get(part.volume);
  if (app === undefined || volume?.place.copy !== part.copy || volume.mount !== null) return false;
  return (
    !takenPaths(app, order.type).includes(part.path) &&
    mayKeepOn(view, app, order.type as ProcessType, localPeer.self)
  );
}
