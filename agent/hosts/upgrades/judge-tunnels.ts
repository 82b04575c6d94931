import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import { guessedSidecars } from '../../../src/peer/dynos/local-lender.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { Chores } from '../../lib/chores/chores.ts';

export type TunnelParts = {
  readonly localPeer: Pick<LocalPeer, 'command'>;
  readonly loop: { readonly state: PeerState };
  readonly runtime: Pick<Runtime, 'hasUnaskedTunnel'>;
  readonly chores: Chores;
};

/** A health check may pass before the tunnel exists. */
const TUNNEL_MS = 60_000;

/** Takes a migration's `tunnel=false` back if the sidecar's lender turns out to be a VPN client. Looks once for each dyno. */
export function judgeTunnels({ localPeer, loop, runtime, chores }: TunnelParts): void {
  chores.keepEach({
    name: "look for a VPN's tunnel",
    watch: () => [loop.state.dynos, loop.state.fold.view.apps],
    due: () => guessedSidecars(loop.state),
    workOf: ({ dyno }) => `look for the tunnel of ${dyno}`,
    firstMs: TUNNEL_MS,
    async run({ app, type, lender }) {
      if ((await runtime.hasUnaskedTunnel?.(lender)) !== true) return;
      const { settings } = loop.state.fold.view.apps.get(app)?.containers.get(type) ?? {};
      if (settings?.isTunnelGuessed !== true) return;
      await localPeer.command(
        { type: 'container.update', app, process: type, settings: { needsTunnel: null }, files: {} },
        BY_KITH,
      );
    },
  });
}
