import { expect } from 'vitest';
import type { Incident } from '../../src/ledger/events/event-types.ts';
import { incidentsIn, withDrafts } from '../../src/ledger/events/incidents-in.ts';
import { incidentAlarms } from '../../src/monitoring/problems/incident-alarms.ts';
import {
  afterRecords,
  draftsOf,
  dueIncidents,
  NO_INCIDENTS,
  stepIncidents,
  type IncidentsState,
} from '../../src/monitoring/notifications/step-incidents.ts';
import { CALM_LOOK_MS } from '../../src/monitoring/notifications/step-notifier.ts';
import { alarmsIn } from '../../src/monitoring/problems/alarms.ts';
import type { OwnSight } from '../../src/monitoring/problems/sight.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { sightOf } from '../monitoring/problems/sights.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Stage } from './stage.ts';
import { alarmSender } from '../../src/monitoring/notifications/senders.ts';

/** Records incidents on every simulated peer, in a cluster without channels. */
export class SimIncidents {
  errorRatesAt = (_peer: SimPeer): OwnSight['errorRates'] => new Map();
  readonly #stage: Stage;
  /** By run. Each includes the outcome of the last write. */
  readonly #states = new Map<string, () => IncidentsState>();

  constructor(stage: Stage) {
    this.#stage = stage;
    for (const peer of stage.peers) this.#look(peer);
  }

  recorder(): SimPeer {
    return this.#stage.peers.find((peer) => peer.isRunning() && isRecorder(peer))!;
  }

  /** Checks what must hold once all is well again, and returns the incidents. */
  settled(): readonly Incident[] {
    const recorded = incidentsIn(this.recorder().state.fold.view.timeline);
    for (const peer of this.#stage.peers.filter((each) => each.isRunning())) {
      expect(incidentsIn(peer.state.fold.view.timeline)).toEqual(recorded);
      expect(dueIncidents(this.#stateOf(peer))).toEqual([]);
    }
    const all = [...withDrafts(recorded, draftsOf(this.#stateOf(this.recorder()))).values()].flat();
    expect(all.filter(({ from, to }) => to === null || to < from)).toEqual([]);
    return all;
  }

  #stateOf({ name, run }: SimPeer): IncidentsState {
    return this.#states.get(`${name} ${run}`)?.() ?? NO_INCIDENTS;
  }

  #look(peer: SimPeer): void {
    this.#stage.sim.clock.after(CALM_LOOK_MS, () => this.#look(peer));
    if (!peer.isRunning()) return;
    const [{ view }, { mono, wall }] = [peer.state.fold, peer.now()];
    const sight = sightOf(view, peerStatusesIn(peer.state), {
      self: peer.peer,
      now: wall,
      errorRates: this.errorRatesAt(peer),
    });
    const alarms = incidentAlarms(sight, alarmsIn(sight, null));
    const state = stepIncidents(
      this.#stateOf(peer),
      { isRecorder: isRecorder(peer), recorded: incidentsIn(view.timeline), alarms, diagnosis: null },
      { mono, wall, uptime: mono },
    );
    const incidents = dueIncidents(state);
    const result =
      incidents.length === 0 ? null : this.#stage.ask(peer, { type: 'incident.record', incidents });
    this.#states.set(`${peer.name} ${peer.run}`, () =>
      result?.()?.ok === true ? afterRecords(state, incidents) : state,
    );
  }
}

function isRecorder(peer: SimPeer): boolean {
  return alarmSender(peerStatusesIn(peer.state)) === peer.peer;
}
