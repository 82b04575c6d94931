/*
 * Keeps the last lines of new releases' dynos in memory. The app's log cannot replace this: there, the old dyno that
 * still serves has the same name as the one that failed, and its lines may push the other's out.
 */
import { stripVTControlCharacters } from 'node:util';
import { z } from 'zod';
import type { LastLinesResource } from '../../../src/api/deploys/verdict.ts';
import type { DynoLife } from '../../../src/dynos/life/types.ts';
import type { AppId, DynoId, ReleaseId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { hasErrors } from '../../../src/ledger/releases/outcomes/has-errors.ts';
import { outcomeOf } from '../../../src/ledger/releases/outcomes/outcome-of.ts';
import { holdOf, standingOf } from '../../../src/ledger/releases/outcomes/standing.ts';
import { isTestDyno } from '../../../src/lib/names/test-dyno.ts';
import { plainText } from '../../../src/lib/text/plain-text.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';

const LINES_MAX = 30;
const LINE_CHARS_MAX = 500;
const DYNOS_MAX = 100;
const ASK_MS = 5_000;
/** The higher, the more likely a dyno's lines explain the failure. */
const RANKS = { up: 0, starting: 1, crashed: 2 } as const;
const NONE: LastLinesResource = { dyno: null, lines: [] };

type Question = { readonly release: ReleaseId; readonly type: string | null };
type Tail = { readonly dyno: string; readonly lines: string[]; rank: number };

const service: PeerService<Question, Tail | null> = {
  name: 'last-lines',
  request: z.object({ release: idShape<ReleaseId>(), type: z.string().nullable() }),
  reply: z.object({ dyno: z.string(), lines: z.array(z.string()), rank: z.number() }).nullable(),
};

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers'>;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
};

export class LastLines {
  readonly #parts: Parts;
  /** Oldest first. */
  readonly #tails = new Map<DynoId, Question & Tail>();

  constructor(parts: Parts) {
    this.#parts = parts;
    serve(parts.mesh, service, (question) => this.#own(question));
  }

  /** Call it before a dyno starts. */
  begin({ dyno, slot }: DynoLife): void {
    const { app, release, type, index } = slot;
    const found = this.#parts.localPeer.view().apps.get(app)?.releases.get(release);
    if (found === undefined || standingOf(found) === 'proven' || isTestDyno(slot)) return;
    this.#tails.set(dyno, { release, type, dyno: `${type}.${index}`, lines: [], rank: RANKS.starting });
    const [oldest = dyno] = this.#tails.keys();
    if (this.#tails.size > DYNOS_MAX) this.#tails.delete(oldest);
  }

  add(dyno: DynoId, text: string, state?: DynoLife['state']['tag']): void {
    const tail = this.#tails.get(dyno);
    if (tail === undefined) return;
    if (state === 'up' || state === 'crashed') tail.rank = RANKS[state];
    if (tail.lines.push(text.slice(0, LINE_CHARS_MAX)) > LINES_MAX) tail.lines.shift();
  }

  /** Leaves out peers that do not answer, such as older ones. */
  async find(appId: AppId, id: ReleaseId): Promise<LastLinesResource> {
    const { localPeer, mesh } = this.#parts;
    const app = localPeer.view().apps.get(appId);
    const release = app?.releases.get(id);
    if (app === undefined || release?.status !== 'succeeded') return NONE;
    const outcome = outcomeOf(app, release);
    if (outcome?.cause === 'unplaced') return NONE;
    const question = { release: id, type: hasErrors(outcome) ? 'web' : (holdOf(release)?.type ?? null) };
    const others = localPeer
      .peers()
      .filter(({ peer, verdict }) => peer !== localPeer.self && verdict === 'alive');
    const answers = await Promise.all(
      others.map(({ peer }) =>
        askPeer(mesh, peer, service, question, { withinMs: ASK_MS }).catch(() => null),
      ),
    );
    const tail = bestOf([...answers, this.#own(question)].filter((each) => each !== null));
    if (tail === null) return NONE;
    return {
      dyno: tail.dyno,
      lines: tail.lines.map((line) => plainText(stripVTControlCharacters(line), LINE_CHARS_MAX)),
    };
  }

  #own({ release, type }: Question): Tail | null {
    return bestOf(
      [...this.#tails.values()].filter(
        (each) => each.release === release && (type === null || each.type === type),
      ),
    );
  }
}

function bestOf(tails: readonly Tail[]): Tail | null {
  return (
    tails
      .filter(({ lines }) => lines.length > 0)
      .sort((a, b) => a.rank - b.rank)
      .at(-1) ?? null
  );
}
