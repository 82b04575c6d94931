/*
 * A duty is work outside the ledger that one live peer does for the whole cluster, such as provisioning an
 * add-on, delivering a log drain, running a promotion or ordering a certificate.
 *
 * 1. `dutiesIn` in `src/ledger/areas.ts` derives the duties from the view alone.
 * 2. `src/peer/duties-part.ts` assigns each to a live peer by rendezvous hashing. If that peer dies, the next
 *    in order takes over.
 * 3. `agent/peer/duties.ts` runs a worker on that peer until the duty disappears from the view.
 *
 * There is no lock. Two peers may briefly have the same duty, so every worker must be safe to run twice. Work that
 * overwrites data is not, so it first asks `localPeer.catchUp`; see `src/peer/updates/job-fence.ts`.
 */

import type { DutyKind } from './area-types.ts';
import type { PeerId } from '../ids.ts';

export type Duty = {
  readonly kind: DutyKind;
  /** Identifies the duty's subject. Its rendezvous order selects the responsible peer. */
  readonly key: string;
  /** The minimum format version that an agent needs for this duty. If absent, any agent qualifies. */
  readonly format?: number;
  /** This peer has the duty while it is reachable and its disk works, even if it is draining. */
  readonly host?: PeerId;
  /** A peer whose disk is full or read-only leaves this duty to another. */
  readonly needsDisk?: true;
  /** With `needsDisk`: so does a peer that has no room for blobs. */
  readonly storesBlobs?: true;
};
