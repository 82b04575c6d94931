/*
 * Hashes and checks the passwords of users, within the limits of `src/api/sign-in/attempts.ts`. A peer reports each wrong
 * password to the others, which charge the same budgets. Budgets live in a local file, so strangers cannot grow the ledger.
 */
import { randomBytes } from 'node:crypto';
import type { Logger } from 'pino';
import { z } from 'zod';
import { userUuid } from '../../../src/lib/names/uuids.ts';
import { BUDGET_KINDS, type Attempts, type Budget } from '../../../src/api/sign-in/attempts.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OpId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Sealed, UserEmail } from '../../../src/ledger/values.ts';
import { clientOf } from '../../../src/network/routing/client-of.ts';
import { formatHash, hashPassword, matchesHash } from '../../lib/password-hash.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { PeerSourcesParts } from '../peer-sources.ts';
import { openAttempts } from './saved-attempts.ts';
import { isStamped, stamp } from './stamp.ts';

/** Five passes over 16 MiB. One pass of similar cost would take more memory than a small host can spare. */
const PASSES = 5;
/** Hashes that may wait. Known callers have extra places, so that strangers cannot crowd them out. */
const PLACES = { stranger: 8, known: 16 } as const;
const REPORT_MS = 3_000;

const wrongPasswordService: PeerService<{ readonly budgets: readonly Budget[] }> = {
  name: 'wrong-password',
  request: z.object({
    budgets: z.array(z.object({ kind: z.enum(BUDGET_KINDS), name: z.string().max(200) })).max(4),
  }),
  reply: anyReply,
};

type Parts = {
  readonly attemptsPath: string;
  readonly localPeer: LocalPeer;
  readonly peers: Pick<PeerSourcesParts, 'mesh' | 'others'> | undefined;
  readonly log: Logger;
  readonly closing: AbortSignal;
};
type Attempt = {
  readonly user: UserEmail;
  readonly password: string;
  readonly device: string;
  readonly address: string;
};

export class UserPasswords {
  readonly #parts: Parts;
  readonly #attempts: Attempts;
  readonly #saveSoon: () => void;
  /** One hash at a time leaves the other cores and Node's thread pool to the cluster. */
  readonly #hashing = new Semaphore(1);
  /** Stands in for a missing password, so that every user name costs the same work. */
  readonly #decoy = formatHash(randomBytes(16), randomBytes(32), PASSES);
  #waiting = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { attempts, saveSoon } = openAttempts(parts.attemptsPath, parts.log, parts.closing);
    this.#attempts = attempts;
    this.#saveSoon = saveSoon;
    if (parts.peers === undefined) return;
    serve(parts.peers.mesh, wrongPasswordService, ({ budgets }) => {
      this.#attempts.spend(budgets, performance.now());
      saveSoon();
      return null;
    });
  }

  /** A device's stamp has the salted hash as its key, so every peer knows it and a new password voids it. */
  async seal(user: UserEmail, password: string): Promise<{ readonly hash: Sealed; readonly device: string }> {
    this.#mustHavePlace('known');
    const hash = await this.#inTurn(() => hashPassword(bytesOf(password), PASSES));
    return {
      hash: this.#parts.localPeer.seal('cluster', sealName(user), hash),
      device: stamp(hash, 'device'),
    };
  }

  /** @throws PlatformError `forbidden` or `rate_limit`, alike for known and unknown users */
  async check({
    user,
    password,
    device,
    address,
  }: Attempt): Promise<{ readonly proven: OpId; readonly device: string }> {
    const { localPeer, log } = this.#parts;
    const stored = localPeer
      .view()
      .credentials.filter((each) => each.type === 'password')
      .find((each) => each.user === user);
    const hash = stored === undefined ? this.#decoy : localPeer.open('cluster', sealName(user), stored.hash);
    const isKnown = isStamped(hash, device);
    const budgets: readonly Budget[] = isKnown
      ? [{ kind: 'device', name: device }]
      : [
          { kind: 'address', name: clientOf(address) },
          { kind: 'account', name: userUuid(user) },
        ];
    const waitMs = this.#attempts.waitMs(budgets, performance.now());
    if (waitMs > 0) throw tooMany(waitMs);
    this.#mustHavePlace(isKnown ? 'known' : 'stranger');
    // Spent before the hash, so that parallel guesses count too.
    this.#attempts.spend(budgets, performance.now());
    const isRight = await this.#inTurn(() => matchesHash(bytesOf(password), hash, PASSES));
    if (isRight && stored !== undefined) {
      this.#attempts.refund(budgets, performance.now());
      return { proven: stored.op, device: isKnown ? device : stamp(hash, 'device') };
    }
    // An unknown name may be a password in the wrong field.
    log.warn({ user: stored?.user, address }, 'wrong password');
    this.#saveSoon();
    await this.#report(budgets);
    throw new PlatformError('forbidden', 'Wrong user or password', {
      hint: 'If you forgot your password, ask an admin for a new link, or run `kith dashboard` on a host',
    });
  }

  #mustHavePlace(caller: keyof typeof PLACES): void {
    if (this.#waiting < PLACES[caller]) return;
    throw new PlatformError('rate_limit', 'This host is busy with other passwords', {
      hint: 'Try again in a few seconds',
    });
  }

  async #inTurn<T>(work: () => Promise<T>): Promise<T> {
    this.#waiting += 1;
    try {
      return await this.#hashing.run(this.#parts.closing, work);
    } finally {
      this.#waiting -= 1;
    }
  }

  async #report(budgets: readonly Budget[]): Promise<void> {
    const { peers } = this.#parts;
    if (peers === undefined) return;
    // Unreachable peers miss the report.
    await Promise.allSettled(
      peers
        .others()
        .map((peer) => askPeer(peers.mesh, peer, wrongPasswordService, { budgets }, { withinMs: REPORT_MS })),
    );
  }
}

function sealName(user: UserEmail): string {
  return `password of ${user}`;
}

/** Keyboards differ in how they encode accents. */
function bytesOf(password: string): Buffer {
  return Buffer.from(password.normalize('NFKC'));
}

function tooMany(waitMs: number): PlatformError {
  return new PlatformError(
    'rate_limit',
    `Too many wrong passwords. Try again in ${Math.ceil(waitMs / 60_000)} min`,
    {
      hint: 'Or use a passkey, another browser where you have signed in before, or `kith dashboard`',
    },
  );
}
