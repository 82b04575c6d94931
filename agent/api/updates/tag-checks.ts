import type { TagNews } from '../../../src/api/updates/update.ts';
import { mustRunImage } from '../../../src/api/deploys/image.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { messageOf } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import { MissingImage } from '../../../src/deploys/images/missing-image.ts';
import type { Images } from '../../../src/interfaces/images.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { tagStatus } from '../../../src/ledger/images/running-image.ts';
import { newestReleases } from '../../../src/ledger/releases/release-history.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { askRegistry } from './ask-registry.ts';
import { distinctVersions } from '../../../src/ledger/images/image-version.ts';

type Parts = {
  readonly images: Pick<Images, 'check'>;
  readonly tasks: Pick<Tasks, 'run'>;
  readonly closing: AbortSignal;
};
type Heard = {
  readonly image: string;
  readonly slug: string;
  readonly digest: string | null;
  readonly at: number;
  readonly news: TagNews;
};

export const FRESH_MS = 6 * 3_600_000;
export const APPS_MAX = 5_000;
const UNKNOWN: TagNews = { status: 'unknown', checked_at: null, error: null };

/** Remembers what the registries said about apps' tags. It asks only when a user or the doctor looks. */
export class TagChecks {
  readonly #parts: Parts;
  readonly #now: () => number;
  readonly #heard = new Map<AppId, Heard>();
  /** The refresh that is under way. */
  round: Promise<void> | null = null;

  /** @param now monotonic ms */
  constructor(parts: Parts, now: () => number = () => performance.now()) {
    this.#parts = parts;
    this.#now = now;
  }

  newsOf(app: App): TagNews {
    const { id, origin } = mustRunImage(app);
    if (parseImageName(origin.image).isDigest) return { ...UNKNOWN, status: 'pinned' };
    const heard = this.#heard.get(app.id);
    if (heard?.image !== origin.image) return UNKNOWN;
    const status = heard.digest === null ? null : tagStatus(app, heard.digest);
    if (status === 'current' || status === 'held') return { ...heard.news, status };
    // A deploy since then may have brought a newer image than the one that was heard of.
    return heard.slug === id ? heard.news : UNKNOWN;
  }

  /** Starts to renew old answers, one at a time. A failure counts as an answer, so it is not retried sooner. */
  refresh(apps: readonly App[], freshMs: number = FRESH_MS): void {
    if (this.round !== null) return;
    const due = apps.slice(0, APPS_MAX).filter((app) => this.#isDue(app, freshMs));
    if (due.length === 0) return;
    const round = this.#checkAll(due, freshMs).finally(() => (this.round = null));
    this.round = round;
    this.#parts.tasks.run('check tags', () => round);
  }

  async #checkAll(apps: readonly App[], freshMs: number): Promise<void> {
    for (const app of apps)
      if (!this.#parts.closing.aborted && this.#isDue(app, freshMs)) await this.check(app, pullerOf(app));
  }

  async check(app: App, user: UserEmail): Promise<void> {
    const { images, closing } = this.#parts;
    const { id: slug, origin } = mustRunImage(app);
    const { host, isDigest } = parseImageName(origin.image);
    if (isDigest) return;
    const at = this.#now();
    const { digest, ...found } = await askRegistry(host, (late) =>
      images.check(app, user, AbortSignal.any([late, closing])),
    ).then(
      ({ status, ...latest }) => ({
        status,
        digest: latest.digest,
        error: null,
        ...(status === 'available' && {
          latest_version: distinctVersions(origin, { ...latest, image: origin.image })[1],
        }),
      }),
      (error: unknown) =>
        ({
          status: 'failed',
          digest: null,
          error: messageOf(error),
          ...(error instanceof MissingImage && { gone: true as const }),
        }) as const,
    );
    // A later request may have been answered first.
    if ((this.#heard.get(app.id)?.at ?? at) > at) return;
    if (this.#heard.size > APPS_MAX) this.#heard.clear();
    const news = { ...found, checked_at: isoTime(Date.now()) };
    this.#heard.set(app.id, { image: origin.image, slug, digest, at, news });
  }

  #isDue(app: App, freshMs: number): boolean {
    const { status } = this.newsOf(app);
    if (status === 'pinned') return false;
    return status === 'unknown' || this.#now() - (this.#heard.get(app.id)?.at ?? 0) >= freshMs;
  }
}

/** The user who chose the image. The reader may have no login for its registry. */
function pullerOf(app: App): UserEmail {
  const { image } = mustRunImage(app).origin;
  return (
    newestReleases(app).find(({ cause, slug }) => cause === 'deploy' && slug?.origin?.image === image)
      ?.user ?? 'kith'
  );
}
