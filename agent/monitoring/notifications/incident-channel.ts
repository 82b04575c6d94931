import { uptime } from 'node:os';
import type { Logger } from 'pino';
import { z } from 'zod';
import type { AppId } from '../../../src/ids.ts';
import type { Incidents } from '../../../src/interfaces/incidents.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { app } from '../../../src/ledger/body-fields.ts';
import { incidentShape } from '../../../src/ledger/events/event-area.ts';
import type { Incident } from '../../../src/ledger/events/event-types.ts';
import { incidentsIn } from '../../../src/ledger/events/incidents-in.ts';
import type { IncidentAlarm } from '../../../src/monitoring/problems/incident-alarms.ts';
import {
  afterRecords,
  draftsOf,
  dueIncidents,
  NO_INCIDENTS,
  stepIncidents,
} from '../../../src/monitoring/notifications/step-incidents.ts';
import type { Diagnosis } from '../../../src/monitoring/problems/alarms.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { alarmSender } from '../../../src/monitoring/notifications/senders.ts';

/** Short because a user is waiting. */
const ANSWER_MS = 1_500;
/** A host first gets time to find the others, and to learn that it was removed. */
const FIRST_RECORD_MS = 20_000;

/** `apps` have errors or are slow at the host's router. */
type Tip = { readonly apps: readonly AppId[]; readonly hasOtherProblems: boolean };

const draftsService: PeerService<object, readonly Incident[]> = {
  name: 'incident-drafts',
  request: z.object({}),
  reply: z.array(incidentShape),
};
const tipService: PeerService<Tip, null> = {
  name: 'incident-tip',
  request: z.object({ apps: z.array(app), hasOtherProblems: z.boolean() }),
  reply: z.null(),
};

type Parts = {
  readonly localPeer: LocalPeer;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  readonly onErrors: (apps: readonly AppId[]) => void;
  readonly log: Logger;
};

/** The shell of `stepIncidents`. The notifier gives it the alarms. */
export class IncidentChannel implements Incidents {
  /** Counts how often hosts have said that their own problems have changed. */
  tips = 0;
  readonly #parts: Parts;
  #state = NO_INCIDENTS;
  #firstLookAt = Infinity;
  #isWriting = false;
  #toldProblems = '';

  constructor(parts: Parts) {
    this.#parts = parts;
    serve(parts.mesh, draftsService, () => draftsOf(this.#state));
    serve(parts.mesh, tipService, (tip) => this.#take(tip));
  }

  /** Whether any alarm is bad, or any incident is open. */
  get hasTrouble(): boolean {
    return this.#state.watch.size > 0;
  }

  isRecorder(): boolean {
    const { localPeer } = this.#parts;
    return (
      performance.now() - this.#firstLookAt >= FIRST_RECORD_MS &&
      localPeer.view().members.get(localPeer.self)?.state === 'member' &&
      alarmSender(localPeer.peers()) === localPeer.self
    );
  }

  async drafts(): Promise<readonly Incident[]> {
    const { localPeer, mesh } = this.#parts;
    const recorder = alarmSender(localPeer.peers());
    if (recorder === undefined || recorder === localPeer.self) return draftsOf(this.#state);
    return await askPeer(mesh, recorder, draftsService, {}, { withinMs: ANSWER_MS }).catch(() => []);
  }

  /** @returns whether there is something to `record` */
  look(alarms: readonly IncidentAlarm[], diagnosis: Diagnosis | null): boolean {
    // The record under way would look like that of another host.
    if (this.#isWriting) return false;
    const now = { mono: performance.now(), wall: Date.now(), uptime: uptime() * 1_000 };
    this.#firstLookAt = Math.min(this.#firstLookAt, now.mono);
    const recorded = incidentsIn(this.#parts.localPeer.view().timeline);
    this.#state = stepIncidents(
      this.#state,
      { isRecorder: this.isRecorder(), recorded, alarms, diagnosis },
      now,
    );
    return dueIncidents(this.#state).length > 0;
  }

  async record(isLast: boolean = false): Promise<void> {
    const incidents = dueIncidents(this.#state, isLast);
    if (incidents.length === 0 || this.#isWriting) return;
    this.#isWriting = true;
    try {
      await this.#parts.localPeer.command({ type: 'incident.record', incidents }, BY_KITH);
      this.#state = afterRecords(this.#state, incidents);
    } catch (err) {
      // The disk may be full. The next look tries again.
      this.#parts.log.debug({ err }, 'cannot record an incident');
    } finally {
      this.#isWriting = false;
    }
  }

  /** Tells the recorder of what only this host can see, so that it need not ask while all is well. */
  async tip(apps: readonly AppId[], problems: readonly Problem[]): Promise<void> {
    const { localPeer, mesh, log } = this.#parts;
    const told = problems.map(({ id, about }) => `${id} ${about}`).join();
    const tip = { apps, hasOtherProblems: told !== this.#toldProblems };
    if (apps.length === 0 && !tip.hasOtherProblems) return;
    const recorder = alarmSender(localPeer.peers());
    if (recorder === undefined) return;
    try {
      if (recorder === localPeer.self) this.#take(tip);
      else await askPeer(mesh, recorder, tipService, tip, { withinMs: 2 * ANSWER_MS });
      this.#toldProblems = told;
    } catch (err) {
      log.debug({ err, peer: recorder }, 'cannot report trouble');
    }
  }

  #take({ apps, hasOtherProblems }: Tip): null {
    if (hasOtherProblems) this.tips += 1;
    this.#parts.onErrors(apps);
    return null;
  }
}
