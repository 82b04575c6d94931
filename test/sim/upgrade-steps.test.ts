import { expect, test } from 'vitest';
import type { Command } from '../../src/ledger/command.ts';
import { DEFAULT_POLICY, policyOf } from '../../src/ledger/protection/policy.ts';
import type { View } from '../../src/ledger/view.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { changedPolicy } from '../../src/data/protection/changed-policy.ts';
import { chooseSteps } from '../../src/hosts/upgrades/choose-steps.ts';
import { listSteps } from '../../src/hosts/upgrades/list-steps.ts';
import { endOrder, nextMove } from '../../src/hosts/upgrades/next-move.ts';
import type { StepSight } from '../../src/hosts/upgrades/step-types.ts';
import { openOrders } from '../../src/hosts/upgrades/upgrade-steps.ts';
import { LedgerStage, STAGE_SEEDS, type StageHost } from './ledger-stage.ts';
import { Stage } from './stage.ts';

const IDS = ['protection'] as const;
type Id = (typeof IDS)[number];

const sightOf = (view: View): StepSight => ({
  view: { ...view, policyAtFounding: 'absent' },
  peers: [],
  servers: [],
  now: 0,
});
const isOn = (view: View) => policyOf(view).hasBackups;

/** Follows agent/hosts/upgrades/steps/apply-steps.ts, as if it were killed after each write. */
function nextCommand(sight: StepSight): Command | null {
  const move = nextMove(sight, 0, 'UTC');
  if (move.tag === 'end') return endOrder(move.order, move.failure);
  return move.tag === 'write' ? move.command : null;
}

function turnOff(view: View): Command {
  return { type: 'protection.set', policy: changedPolicy(policyOf(view), { enabled: false }) };
}

test.each(STAGE_SEEDS)(
  'nothing unasked, declined or turned off is applied, and each order ends (seed %i)',
  (seed) => {
    const stage = new LedgerStage(seed, () => undefined);
    const { random } = stage;
    const [asked, declined, turnedOff] = [new Set<Id>(), new Set<Id>(), new Set<Id>()];
    const refusals = new Map<string, Id>();
    const administer = ({ peer }: StageHost): void => {
      const sight = sightOf(peer.view);
      const pending = listSteps(sight).flatMap(({ id, state }) => (state === 'pending' ? id : []));
      for (const id of IDS) {
        if (pending.includes(id) && random.chance(0.06)) {
          peer.run(chooseSteps(sight, 'apply', [id]));
          asked.add(id);
        } else if (random.chance(0.01)) {
          for (const op of peer.run(chooseSteps(sight, 'decline', [id]))) refusals.set(op.id, id);
          declined.add(id);
        } else if (random.chance(isOn(peer.view) ? 0.05 : 0.005)) {
          peer.run(turnOff(peer.view));
          turnedOff.add(id);
        }
      }
    };
    // Every host acts, which is the worst that a duty allows.
    const work = ({ peer }: StageHost): void => {
      const before = peer.view;
      const command = nextCommand(sightOf(before));
      if (command !== null) peer.run(command);
      for (const id of IDS.filter(() => isOn(peer.view) && !isOn(before))) {
        expect(asked).toContain(id);
        expect(peer.ops.map((op) => refusals.get(op.id))).not.toContain(id);
      }
    };
    stage.play(random.int(5, 25), 1_000, (host) => {
      administer(host);
      work(host);
    });
    stage.heal();
    stage.play(10, 1_000, work);

    for (const { peer } of stage.hosts) {
      expect(openOrders(peer.view)).toEqual([]);
      for (const id of IDS.filter((each) => turnedOff.has(each) || !declined.has(each)))
        expect(isOn(peer.view), id).toBe(asked.has(id) && !turnedOff.has(id));
    }
  },
);

test.each(['dies', 'is cut off'])(
  'the other hosts finish the orders if the host with the duty %s',
  (fault) => {
    const stage = new Stage(3);
    const workers = () =>
      stage.peers.filter(
        (peer) => peer.isRunning() && peer.duties.some(({ kind }) => kind === 'upgrade-steps'),
      );
    stage.do(stage.peer(0), chooseSteps(sightOf(stage.peer(0).state.fold.view), 'apply', IDS));
    stage.until('one host has the duty', () => workers().length === 1, 30_000);
    const [first = stage.peer(0)] = workers();
    for (let second = 0; second < 120; second += 1) {
      if (second === 0 && fault === 'dies') first.crash('agent-down');
      else if (second === 0) stage.split([first]);
      for (const peer of workers()) {
        const command = nextCommand({ ...sightOf(peer.state.fold.view), peers: peerStatusesIn(peer.state) });
        if (command !== null) stage.do(peer, command);
      }
      stage.run(1_000);
    }
    if (fault === 'dies') first.start();
    stage.heal();
    stage.until(
      'all orders have ended',
      () => stage.peers.every(({ state }) => state.fold.view.steps === undefined),
      60_000,
    );
    for (const { state } of stage.peers)
      expect(state.fold.view).toMatchObject({ protection: DEFAULT_POLICY });
  },
);

test('a host that is cut off does not apply a step that the other side declines', () => {
  const stage = new Stage(3);
  const [alone, other] = [stage.peer(0), stage.peer(1)];
  const move = () =>
    nextMove({ ...sightOf(alone.state.fold.view), peers: peerStatusesIn(alone.state) }, Infinity, 'UTC').tag;
  stage.do(other, chooseSteps(sightOf(other.state.fold.view), 'apply', ['protection']));
  stage.until('the order has arrived', () => move() === 'write', 30_000);
  stage.split([alone]);
  stage.do(other, chooseSteps(sightOf(other.state.fold.view), 'decline', ['protection']));
  stage.run(145_000);
  expect(move()).toBe('cut-off');
  stage.heal();
  stage.until('the refusal has arrived', () => move() === 'rest', 60_000);
});
