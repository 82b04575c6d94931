/* A busy host is not a dead host: under load, innocent apps must fare as well as the same programs outside Kith. */
import { isDeepStrictEqual } from 'node:util';
import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import { OFFER_EVERY_MS, OVERLOAD_MS } from '../../../../src/dynos/placement/rebalance.ts';
import { messageOf } from '../../../../src/errors.ts';
import { judge, seconds, violations } from '../../databases/verdict.ts';
import { soleHolder } from '../../laptop/floating.ts';
import { monotonicMs } from '../../laptop/plan.ts';
import { FLOATING, LAPTOP } from '../../network.ts';
import { until } from '../../until.ts';
import type { BusyKind } from '../plan.ts';
import { APPS, prefixOf, type YearLab } from '../year-lab.ts';
import { LOADS, type Load } from './loads.ts';
import { OUTSIDE_PORTS, startOutside } from './outside.ts';
import { describeVisits, isAnswered, troubledUntil, unfairFailures } from './verdict.ts';
import type { Tour } from './visit.ts';
import { Visitors } from './visitors.ts';
import { see, Watch } from './watch.ts';

const INNOCENT = ['volume', 'postgresql'] as const;
/** On two cores, this leaves enough for the visitors and the lab. */
const CORES = { pc: 0.8, small: 0.4 } as const;
const VISITS_PER_SECOND = 2;
const CALM_MS = 30_000;
/** Calm counts only once it has lasted this long. */
const STEADY_MS = 5_000;
const LOOK_MS = 1_000;
/** Each failed return of the data doubles the wait for the next. */
const HOME_MS = 600_000;

/** Plays one event, and adds the demands that were not met to `problems`. */
export async function playBusy(home: YearLab, kind: BusyKind, ms: number, problems: string[]): Promise<void> {
  const { lab } = home;
  const fail = (error: unknown): void => void problems.push(messageOf(error));
  const isHome = async (): Promise<boolean> => (await home.away()).length === 0 && home.mustBeProtected();
  await until('all data to be on the PC', isHome, LOOK_MS, HOME_MS);
  await using props = new AsyncDisposableStack();
  props.use(await startOutside(lab));
  const load = await LOADS[kind]({ home, ms, props });
  await untilBalanced(home);
  await until('a steady cluster', () => isSteady(home), LOOK_MS, HOME_MS);
  const { witness } = await home.server.ready();

  using limits = new DisposableStack();
  for (const host of lab.hosts)
    limits.use(host.cgroups.limitCpu(host === lab.first ? CORES.pc : CORES.small));
  await using visitors = new Visitors(lab.network.laptop, tourOf(home));
  await until('the first visit', () => visitors.visits.length > 0);
  await using watch = await Watch.start(home, witness);
  const beganAt = monotonicMs();
  home.note('The load begins');
  await load.strike().catch(fail);
  const endedAt = monotonicMs();
  home.note('The load ends');
  const unrest = await lastUnrest(home, load, watch, visitors);
  await Promise.all([visitors.stop(), watch.finish().catch(fail)]);
  limits.dispose();

  // A request that was still open may have failed since.
  const calmMs = Math.max(unrest.at, lastBadVisit(visitors)) - endedAt;
  home.remark(`The load lasted ${seconds(endedAt - beganAt)}, and the unrest ${seconds(calmMs)} longer`);
  if (calmMs > CALM_MS) problems.push(`Not calm within ${seconds(CALM_MS)}: ${unrest.why}`);
  problems.push(...watch.failovers.map((text) => `Failed over: ${text}`));
  for (const store of INNOCENT) problems.push(...(await judgeVisits(home, store, visitors, endedAt)));
  await load.check?.().catch(fail);
}

/** The PC has the most dynos, so it hands on those without data after a minute. That would look like a failover. */
async function untilBalanced({ lab: { first: pc } }: YearLab): Promise<void> {
  const haveLeft = async (): Promise<boolean> => {
    const dynos = await pc.api<readonly DynoResource[]>('GET', `/apps/${APPS.postgresql}/dynos`);
    return dynos.every(({ peer }) => peer.id !== pc.peer);
  };
  // Kith may also keep a dyno near its database.
  await until('the dynos to even out', haveLeft, LOOK_MS, OVERLOAD_MS + OFFER_EVERY_MS).catch(() => {});
}

/** Kith may still be moving dynos or the address after an earlier event. */
async function isSteady(home: YearLab): Promise<boolean> {
  const { lab } = home;
  await soleHolder(lab.hosts, FLOATING.ipv4);
  const before = await see(home, lab.first);
  await lab.hold(STEADY_MS);
  return isDeepStrictEqual(before, await see(home, lab.first)) && home.mustBeProtected();
}

function tourOf({ lab: { hosts, network, first } }: YearLab): Tour {
  const entrances = [FLOATING.ipv4, ...hosts.map(({ index }) => network.address(index))];
  const writers: Record<string, readonly string[]> = {};
  for (const store of INNOCENT) {
    const url = (at: string): string => `http://${APPS[store]}@${at}/${prefixOf(store)}note`;
    writers[store] = entrances.map((address) => url(`${address}:8001`));
    writers[`${store}-outside`] = [url(`${network.address(first.index)}:${OUTSIDE_PORTS[store]}`)];
  }
  return { perSecond: VISITS_PER_SECOND, writers, from: [LAPTOP.ipv4] };
}

/** Waits for calm, but only for twice as long as it may take. */
async function lastUnrest(
  home: YearLab,
  load: Load,
  watch: Watch,
  visitors: Visitors,
): Promise<{ readonly at: number; readonly why: string }> {
  const since = monotonicMs();
  const slow = 'requests failed or were slow';
  let last = { at: since, why: slow };
  while (monotonicMs() - last.at < STEADY_MS && last.at - since < 2 * CALM_MS) {
    await home.lab.hold(LOOK_MS);
    try {
      watch.mustBeAsBefore();
      await Promise.all([home.mustBeProtected(), load.mustBeCalm?.()]);
      if (lastBadVisit(visitors) > last.at) last = { at: lastBadVisit(visitors), why: slow };
    } catch (error) {
      last = { at: monotonicMs(), why: messageOf(error) };
    }
  }
  return last;
}

function lastBadVisit(visitors: Visitors): number {
  return Math.max(
    ...INNOCENT.map((store) => troubledUntil(visitors.of(store), visitors.of(`${store}-outside`))),
  );
}

async function judgeVisits(
  home: YearLab,
  store: (typeof INNOCENT)[number],
  visitors: Visitors,
  loadEndedAt: number,
): Promise<readonly string[]> {
  const [visits, twins] = [visitors.of(store), visitors.of(`${store}-outside`)];
  home.visits.push(...visits, ...twins);
  const [inside, outside] = [visits, twins].map((list) =>
    describeVisits(list.filter(({ sentAt }) => sentAt < loadEndedAt)),
  );
  home.remark(`${store}: ${inside}. Outside Kith: ${outside}`);
  const read = (): Promise<string[]> => home.askApp(APPS[store], `${prefixOf(store)}ids`, []);
  const acks = visits.filter(isAnswered);
  const found = [
    ...unfairFailures(visits, twins).map((text) => `Failed only on Kith: ${text}`),
    ...violations(judge(acks, new Set(await until('the stored rows', read, LOOK_MS))), null),
  ];
  if (new Set(acks.map(({ server }) => server)).size > 1) found.push('The server was restarted or replaced');
  const lastTwin = twins.at(-1);
  if (lastTwin === undefined || !isAnswered(lastTwin))
    found.push('The program outside Kith is down, so it would excuse any failure');
  return found.map((text) => `${store}: ${text}`);
}
