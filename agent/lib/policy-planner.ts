import { type ServerApps, watchedServers } from '../../src/api/servers/watched-servers.ts';
import type { VolumeId } from '../../src/ids.ts';
import { BACKUP_SECRETS } from '../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';
import type { Policy } from '../../src/ledger/protection/protection-types.ts';
import type { Sealed } from '../../src/ledger/values.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { planProtection } from '../../src/data/protection/plan-protection.ts';
import type { Finding, Sight } from '../../src/data/protection/sight.ts';

export type PlannerParts = {
  readonly localPeer: LocalPeer;
  readonly addons: ServerApps;
  readonly volumes: Pick<Volumes, 'status'>;
};
type Options = Pick<Sight, 'settleMs' | 'adopts' | 'newDrains'> & { readonly policy?: Policy };

/** Measuring reads a volume's whole tree, and one that fits nowhere is asked about in every plan. */
const SIZE_MS = 10 * 60_000;
const MEASURES_MAX = 4;
/** After this time, the remaining volumes count as unmeasured. */
const MEASURING_MS = 15_000;

/** Plans from this peer's state, and measures the volumes that the plan asks about. */
export class PolicyPlanner {
  readonly #parts: PlannerParts;
  readonly #sizes = new Map<VolumeId, { readonly bytes: number | null; readonly at: number }>();

  constructor(parts: PlannerParts) {
    this.#parts = parts;
  }

  async plan(options: Options): Promise<readonly Finding[]> {
    const startedAt = performance.now();
    for (const [id, { at }] of this.#sizes) if (startedAt - at > SIZE_MS) this.#sizes.delete(id);
    for (;;) {
      const asked = new Map<VolumeId, OwnedVolume>();
      const findings = this.#planNow(options, (owned) => {
        if (!this.#sizes.has(owned.volume.id)) asked.set(owned.volume.id, owned);
        return this.#sizes.get(owned.volume.id)?.bytes ?? null;
      });
      if (asked.size === 0 || performance.now() - startedAt > MEASURING_MS) return findings;
      await Promise.all(
        asked
          .values()
          .take(MEASURES_MAX)
          .map((owned) => this.#measure(owned)),
      );
    }
  }

  #planNow({ policy, ...options }: Options, bytesOf: Sight['bytesOf']): readonly Finding[] {
    const { localPeer, addons } = this.#parts;
    const [view, peers] = [localPeer.view(), localPeer.peers()];
    return planProtection({
      ...options,
      view: policy === undefined ? view : { ...view, protection: policy },
      peers,
      servers: watchedServers(view, peers, addons),
      now: Date.now(),
      bytesOf,
      isSamePassphrase: passphraseComparer(localPeer),
    });
  }

  /** Without an answer, the plan assumes the largest size, and reports a gap if that does not fit. */
  async #measure({ app, volume }: OwnedVolume): Promise<void> {
    const status = await this.#parts.volumes.status({ app: app.id, volume: volume.id }).catch(() => null);
    this.#sizes.set(volume.id, { bytes: status?.bytes ?? null, at: performance.now() });
  }
}

export function passphraseComparer(localPeer: LocalPeer): Sight['isSamePassphrase'] {
  const open = (sealed: Sealed): string => localPeer.open('cluster', BACKUP_SECRETS.passphrase, sealed);
  return (a, b) => open(a) === open(b);
}
