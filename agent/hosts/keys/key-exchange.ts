import type { Logger } from 'pino';
import { z } from 'zod';
import type { PeerId } from '../../../src/ids.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { type DataKeys, keysShape } from './data-keys.ts';
import { keysInUse } from './keys-in-use.ts';
import type { Chores } from '../../lib/chores/chores.ts';

const CALL_MS = 3_000;
const RETRY_MS = 2_000;

/** `stolen` has the stolen hosts that the asking peer has heard of. */
type KeysRequest = { readonly stolen: readonly string[] };

export const dataKeysService: PeerService<KeysRequest, z.infer<typeof keysShape>> = {
  name: 'data-keys',
  request: z.object({ stolen: z.array(z.string()) }),
  reply: keysShape,
};

export type KeyExchangeParts = {
  readonly mesh: Mesh;
  readonly keys: DataKeys;
  readonly chores: Chores;
  readonly log: Logger;
  readonly view: () => View;
  readonly onFetched: () => void;
};

/** Exchanges data keys with connected members. Keys never enter the ledger. */
export function openKeyExchange(parts: KeyExchangeParts): void {
  const { mesh, keys, chores } = parts;
  serve(mesh, dataKeysService, ({ stolen }, from) => {
    const { members, thefts } = parts.view();
    // The mesh only admits members, but a peer may have been removed since it connected.
    if (members.get(from)?.state !== 'member') return {};
    // A peer that has not heard of a theft yet would pass the new key on to the thief.
    const mayHave = (id: string): boolean =>
      (thefts?.keys.get(id) ?? []).every((host) => stolen.includes(host));
    return Object.fromEntries(Object.entries(keys.export()).filter(([id]) => mayHave(id)));
  });
  chores.keep({
    name: 'fetch data keys',
    watch: () => [parts.view()],
    isDue: () => keysInUse(parts.view()).some((id) => !keys.has(id)),
    everyMs: RETRY_MS,
    async run(signal) {
      for (const peer of mesh.connected()) if (!signal.aborted) await take(parts, peer);
    },
  });
}

async function take({ mesh, keys, log, view, onFetched }: KeyExchangeParts, peer: PeerId): Promise<void> {
  const stolen = [...(view().thefts?.hosts.keys() ?? [])];
  try {
    keys.add(await askPeer(mesh, peer, dataKeysService, { stolen }, { withinMs: CALL_MS }));
    onFetched();
  } catch (err) {
    log.info({ peer, err }, 'failed to fetch data keys');
  }
}
