import { type ServerApps, watchedServers } from '../../src/api/servers/watched-servers.ts';
import type { VolumeId } from '../../src/ids.ts';
import { BACKUP_SECRETS } from '../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Volumes, VolumeSize } from '../../src/interfaces/volumes.ts';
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

type Size = VolumeSize & { readonly at: number };

/** A volume that fits nowhere is asked about in every plan. */
const SIZE_MS = 10 * 60_000;
const WHILE_MEASURING_MS = 5_000;
const MEASURES_MAX = 4;
/** After this time, the remaining volumes wait for a later plan. */
const MEASURING_MS = 15_000;

/** Plans from this peer's state, and measures the volumes that the plan asks about. */
export class PolicyPlanner {
  readonly #parts: PlannerParts;
  readonly #sizes = new Map<VolumeId, Size>();
  #failures = '';

  constructor(parts: PlannerParts) {
    this.#parts = parts;
  }

  async plan(options: Options): Promise<readonly Finding[]> {
    const startedAt = performance.now();
    this.#forgetOldSizes(startedAt);
    for (;;) {
      const asked = new Map<VolumeId, OwnedVolume>();
      const awaited = new Set<VolumeId>();
      const findings = this.#planNow(options, {
        bytesOf: (owned) => {
          const size = this.#sizes.get(owned.volume.id);
          if (size === undefined) asked.set(owned.volume.id, owned);
          else if (size.isMeasuring !== true) return size.bytes;
          awaited.add(owned.volume.id);
          return null;
        },
        isMeasuring: ({ volume }) => awaited.has(volume.id),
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

  /** A backup may have failed because its volume has grown. */
  #forgetOldSizes(now: number): void {
    const { runs } = this.#parts.localPeer.view().backups;
    const failures = runs.flatMap(({ id, error }) => (error === null ? [] : id)).join();
    if (failures !== this.#failures) this.#sizes.clear();
    this.#failures = failures;
    for (const [id, { at, isMeasuring }] of this.#sizes)
      if (now - at > (isMeasuring === true ? WHILE_MEASURING_MS : SIZE_MS)) this.#sizes.delete(id);
  }

  #planNow(
    { policy, ...options }: Options,
    sizes: Pick<Sight, 'bytesOf' | 'isMeasuring'>,
  ): readonly Finding[] {
    const { localPeer, addons } = this.#parts;
    const [view, peers] = [localPeer.view(), localPeer.peers()];
    return planProtection({
      ...options,
      view: policy === undefined ? view : { ...view, protection: policy },
      peers,
      servers: watchedServers(view, peers, addons),
      now: Date.now(),
      ...sizes,
      isSamePassphrase: passphraseComparer(localPeer),
    });
  }

  /** Without an answer, the plan assumes the largest size, and reports a gap if that does not fit. */
  async #measure({ app, volume }: OwnedVolume): Promise<void> {
    const status = await this.#parts.volumes.status({ app: app.id, volume: volume.id }).catch(() => null);
    this.#sizes.set(volume.id, { bytes: null, ...status, at: performance.now() });
  }
}

export function passphraseComparer(localPeer: LocalPeer): Sight['isSamePassphrase'] {
  const open = (sealed: Sealed): string => localPeer.open('cluster', BACKUP_SECRETS.passphrase, sealed);
  return (a, b) => open(a) === open(b);
}
