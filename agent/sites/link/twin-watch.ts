/*
 * A copy of a used card has all of the site's keys, so the office can only notice that one peer runs twice. Whenever a
 * site has several connections, it asks on each which agents run there. After a reboot or a move of the card, the old
 * connection stays silent. After a change of address, both would name the same run.
 */
import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import { mustFindLink } from '../../../src/ledger/sites/links.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { SPEAKERS, SPEAKERS_MAX, type Speaker } from '../../../src/sites/link/messages.ts';
import { hasTwins, twinText } from '../../../src/sites/link/speakers.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { LinkParts, Session } from './link-parts.ts';
import type { Notebook } from './notebook.ts';
import { askOver } from './requests.ts';

/** Asks on the connections that another host of the office holds. */
const HEARD: PeerService<SiteId, Speaker[]> = {
  name: 'site-speakers',
  request: z.string(),
  reply: SPEAKERS.reply,
};
const ASK_MS = 20_000;
/** How long a dead connection may hold up the commands for a box that has rebooted. */
const HOLD_MS = 3_000;
const AGAIN_MS = 60_000;
/** The box that came later is probably the copy. It must not become the site while the original reboots. */
const LATECOMER_MS = 15 * 60_000;

/** Newest first. */
type Sessions = ReadonlyMap<SiteId, readonly Session[]>;
type Check = { readonly rivals: readonly unknown[]; readonly held: Promise<unknown> };

export class TwinWatch {
  readonly #parts: LinkParts;
  readonly #notebook: Notebook;
  readonly #sessions: Sessions;
  readonly #checks = new Map<SiteId, Check>();
  /** The monotonic time until which each counts as a twin even if it is alone. */
  readonly #twins = new WeakMap<Session, number>();
  readonly #again: KeptChore;

  constructor(parts: LinkParts, notebook: Notebook, sessions: Sessions) {
    this.#parts = parts;
    this.#notebook = notebook;
    this.#sessions = sessions;
    serve(parts.mesh, HEARD, async (site) =>
      (await Promise.all(this.#of(site).map(speakersOn))).flat().slice(0, SPEAKERS_MAX),
    );
    this.#again = parts.chores.keep({
      name: 'look for copies of sites',
      isDue: () => this.#checks.size > 0,
      firstMs: AGAIN_MS,
      everyMs: AGAIN_MS,
      keepsPace: true,
      run: () => {
        for (const site of this.#checks.keys()) this.review(site, true);
      },
    });
  }

  reviewAll(): void {
    for (const site of this.#sessions.keys()) this.review(site);
  }

  has(session: Session): boolean {
    return this.#twins.has(session);
  }

  /** For requests that must not reach the wrong box, or come from it. */
  async mustBeSingle(site: SiteId): Promise<void> {
    await this.#checks.get(site)?.held;
    const { isConnected, hasTwin } = this.#notebook.contact(site);
    if (!isConnected || hasTwin !== true) return;
    const { what, hint } = twinText(mustFindLink(this.#parts.localPeer.view(), site).name);
    throw new PlatformError('conflict', what, { hint });
  }

  /** Call when the site's connections may have changed, on any host. */
  review(site: SiteId, isForced: boolean = false): void {
    const { mesh, tasks, closing } = this.#parts;
    const own = this.#of(site);
    const holders = this.#notebook.holders(site);
    const others = holders.filter((peer) => peer !== mesh.self);
    const rivals: readonly unknown[] = [...own, ...others];
    if (closing.aborted || own.length === 0 || (rivals.length === 1 && !own.some((each) => this.has(each))))
      return void this.#checks.delete(site);
    const before = this.#checks.get(site)?.rivals;
    if (!isForced && before?.length === rivals.length && before.every((each) => rivals.includes(each)))
      return;
    const isCurrent = (): boolean => this.#checks.get(site)?.rivals === rivals;
    const oldest = holders.at(-1) === mesh.self ? own.at(-1) : undefined;
    const heard: Speaker[] = [];
    const take = (speakers: readonly Speaker[]): void => {
      heard.push(...speakers);
      if (!isCurrent() || !hasTwins(heard)) return;
      for (const each of own)
        this.#twins.set(
          each,
          each === oldest ? (this.#twins.get(each) ?? 0) : performance.now() + LATECOMER_MS,
        );
      own[0]?.note();
    };
    const answers =
      rivals.length === 1
        ? []
        : [
            ...own.map(speakersOn),
            ...others.map((peer) =>
              askPeer(mesh, peer, HEARD, site, { withinMs: 2 * ASK_MS }).catch(() => []),
            ),
          ];
    const done = Promise.all(answers.map((answer) => answer.then(take))).then(() => {
      if (!isCurrent() || hasTwins(heard)) return;
      const cleared = own.filter((each) => (this.#twins.get(each) ?? Infinity) <= performance.now());
      for (const each of cleared) this.#twins.delete(each);
      if (cleared.length > 0) own[0]?.note();
    });
    tasks.run('look for a copy of a site', () => done);
    const held = Promise.race([done, pause(HOLD_MS, AbortSignal.any([closing]))]).catch(() => undefined);
    this.#checks.set(site, { rivals, held });
    this.#again.wake();
  }

  /** Only a site for apps names its speaker. */
  #of(site: SiteId): readonly Session[] {
    return this.#sessions.get(site)?.filter(({ speaker }) => speaker !== undefined) ?? [];
  }
}

/** A site that is far behind refuses the question, which shows that it runs. */
function speakersOn({ connection, speaker }: Session): Promise<readonly Speaker[]> {
  return askOver(connection, SPEAKERS, null, ASK_MS).catch((error: unknown) =>
    speaker !== undefined && error instanceof PlatformError && error.code === 'forbidden' ? [speaker] : [],
  );
}
