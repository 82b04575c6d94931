import { PlatformError } from '../../../src/errors.ts';
import type { TookOneOff } from '../../../src/facts.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { OneOff, OneOffRequest, PeerStatus } from '../../../src/interfaces/local-peer.ts';

/** Long enough because clients retry soon after a connection breaks. */
const KEPT_MS = 2 * 60_000;
/** Small because the list is sent to all peers. */
const KEPT_MAX = 20;

/** Detects retried requests: records the one-off dynos that this peer recently accepted, even after they exit. */
export class TookOneOffs {
  readonly #took = new Map<DynoId, { readonly one: TookOneOff; readonly at: number }>();
  readonly #now: () => number;

  /** @param now monotonic time in ms */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  add(one: TookOneOff): void {
    this.#took.set(one.dyno, { one, at: this.#now() });
    this.#prune();
  }

  /** Forgets a dyno that failed to start, so that its request can be retried. */
  drop(dyno: DynoId): void {
    this.#took.delete(dyno);
  }

  get(dyno: DynoId): TookOneOff | null {
    this.#prune();
    return this.#took.get(dyno)?.one ?? null;
  }

  list(): readonly TookOneOff[] {
    this.#prune();
    return [...this.#took.values()].map(({ one }) => one);
  }

  #prune(): void {
    const now = this.#now();
    for (const [dyno, { at }] of this.#took) {
      if (now - at <= KEPT_MS && this.#took.size <= KEPT_MAX) return;
      this.#took.delete(dyno);
    }
  }
}

/** The dyno that an earlier attempt of this request started on any live peer; null if none is known. */
export function madeBefore(peers: readonly PeerStatus[], request: OneOffRequest): OneOff | null {
  for (const { peer, facts, verdict } of peers) {
    const known = [...(facts?.oneOffs ?? []), ...(facts?.tookOneOffs ?? [])];
    const found = verdict === 'alive' ? known.find(({ dyno }) => dyno === request.dyno) : undefined;
    if (found !== undefined) return repeated(found, peer, request);
  }
  return null;
}

/**
 * Responds to a retried request.
 * @throws PlatformError `conflict` for an attached dyno, because a client can attach only once
 */
export function repeated(
  { dyno, name, release }: TookOneOff,
  peer: OneOff['peer'],
  request: OneOffRequest,
): OneOff {
  if (request.attach === null) return { dyno, name, release, peer, attach: null };
  throw new PlatformError(
    'conflict',
    `Cannot attach: an earlier attempt of this request already started "${name}"`,
    {
      hint: 'Run the command again. Only the first attempt can attach to that dyno, which stops after a minute without a client',
    },
  );
}
