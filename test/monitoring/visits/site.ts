import type { ErrorRate } from '../../../src/monitoring/metrics/error-rate.ts';
import type { ErrorSpell } from '../../../src/monitoring/metrics/error-spell.ts';
import { AppVisits } from '../../../src/monitoring/metrics/visits/app-visits.ts';
import { judgeVisits } from '../../../src/monitoring/metrics/visits/judge-visits.ts';
import { trafficShape } from '../../../src/monitoring/metrics/visits/traffic.ts';
import { parseVisit } from '../../../src/monitoring/metrics/visits/visit.ts';
import { clientOf } from '../../../src/network/routing/client-of.ts';
import { realAddress } from '../../../src/network/routing/client-story.ts';
import { CODES } from '../../../src/lib/reports/router-codes.ts';
import { routerLogLine, type RequestRecord } from '../../../src/lib/reports/router-log-line.ts';
import { unitOf } from '../../../src/prng.ts';

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
const STEP_MS = 5_000;

export type Answer = Partial<RequestRecord>;

export const TRUSTED_PROXY = '203.0.113.80';

export const visitIn = (line: string) =>
  parseVisit(line, (fwd) => ({ key: clientOf(realAddress(fwd)), isTrusted: fwd === TRUSTED_PROXY }));

export function lineOf(path: string, answer: Answer = {}): string {
  const { code = null } = answer;
  return routerLogLine({
    code,
    method: 'GET',
    path,
    host: 'shop.example.com',
    requestId: 'id',
    fwd: '192.0.2.1',
    dyno: 'web.1',
    connectMs: 0,
    serviceMs: 5,
    status: code === null ? 200 : CODES[code].status,
    bytes: code === null ? 900 : 0,
    protocol: 'https',
    tlsVersion: 'TLSv1.3',
    ...answer,
  });
}

/** An app behind several routers. It is judged as an agent does it: once a router suspects it, and until a spell ends. */
export class Site {
  now = 0;
  rate: ErrorRate = { tag: 'sound' };
  /** The verdict of each look that found trouble. */
  readonly troubles: (ErrorRate & { readonly at: number })[] = [];
  routers: AppVisits[];
  #state: number;

  constructor(seed: number, routers = 1 + (seed % 3)) {
    this.#state = Math.floor(unitOf(`site ${seed}`) * 2 ** 31) + 1;
    this.routers = Array.from({ length: routers }, () => new AppVisits());
  }

  get spell(): ErrorSpell | undefined {
    return this.rate.spell?.isOver === false ? this.rate.spell : undefined;
  }

  get isAlarming(): boolean {
    return this.rate.tag === 'failing' || this.spell?.isGrave === true;
  }

  random(): number {
    this.#state = (this.#state * 48_271) % 2_147_483_647;
    return this.#state / 2_147_483_647;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)]!;
  }

  id(): string {
    return `${this.random().toString(36).slice(2)}7`;
  }

  /** Acts at random moments, so often a minute on average. */
  often(perMinute: number, act: () => void): void {
    const gap = (): number => -Math.log(this.random());
    for (let at = gap(); at < (perMinute * STEP_MS) / MINUTE; at += gap()) act();
  }

  get(path: string, answer: Answer = {}): void {
    const fwd = `192.0.2.${Math.floor(this.random() * 200)}`;
    const visit = visitIn(lineOf(path, { fwd, serviceMs: 3 + 30 * this.random(), ...answer }));
    if (visit !== null) this.pick(this.routers).add(visit, 1, this.now);
  }

  run(ms: number, step: () => void): void {
    for (const end = this.now + ms; this.now < end;) {
      this.now += STEP_MS;
      step();
      if (this.now % 15_000 === 0) this.#look();
    }
  }

  restart(): void {
    const stored = (router: AppVisits) =>
      trafficShape.parse(JSON.parse(JSON.stringify(router.read(this.now))));
    this.routers = this.routers.map((router) => new AppVisits(stored(router), this.now));
  }

  #look(): void {
    const isFollowed = this.spell !== undefined || this.rate.tag === 'failing';
    if (!isFollowed && !this.routers.some((router) => router.isSuspect(this.now))) return;
    const traffic = this.routers.map((router) => router.read(this.now));
    this.rate = judgeVisits(
      { traffic, plain: { minutes: [], ticks: [] }, since: 0, spellsSince: 0 },
      this.now,
    );
    if (this.spell !== undefined || this.rate.tag === 'failing')
      this.troubles.push({ ...this.rate, at: this.now });
  }
}
