import { setTimeout as sleep } from 'node:timers/promises';
import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import type { PeerResource } from '../../../../src/api/hosts/peer.ts';
import { messageOf } from '../../../../src/errors.ts';
import { seconds } from '../../databases/verdict.ts';
import type { LabHost } from '../../host.ts';
import { holders } from '../../laptop/floating.ts';
import { monotonicMs } from '../../laptop/plan.ts';
import { askDoctor } from '../../mixed/doctor.ts';
import { FLOATING } from '../../network.ts';
import { APPS, type YearLab } from '../year-lab.ts';

type Facts = Readonly<Record<string, string>>;
/** `roles` must never change. `states` may, but must return. */
type Sight = { readonly roles: Facts; readonly states: Facts };

const LOOK_MS = 1_000;
const DOCTOR_MS = 8_000;

/** Follows what the cluster does and says during an event, as one host sees it. */
export class Watch implements AsyncDisposable {
  readonly failovers: string[] = [];
  readonly #home: YearLab;
  readonly #eye: LabHost;
  readonly #first: Sight;
  readonly #since = monotonicMs();
  readonly #said: Set<string>;
  readonly #ending = new AbortController();
  readonly #loops: Promise<unknown>;
  #last: Sight;

  private constructor(home: YearLab, eye: LabHost, first: Sight, known: readonly string[]) {
    this.#home = home;
    this.#eye = eye;
    this.#first = first;
    this.#last = first;
    this.#said = new Set(known.map(withoutFigures));
    this.#loops = Promise.all([
      this.#repeat(LOOK_MS, () => this.#look()),
      this.#repeat(DOCTOR_MS, () => this.#listen()),
    ]);
  }

  static async start(home: YearLab, eye: LabHost): Promise<Watch> {
    const known = await doctorSays(home, eye);
    return new Watch(home, eye, await see(home, eye), known);
  }

  mustBeAsBefore(): void {
    const [change] = changes(this.#first.states, this.#last.states);
    if (change !== undefined) throw new Error(change);
  }

  /** Takes a last look, which must succeed. */
  async finish(): Promise<void> {
    await this[Symbol.asyncDispose]();
    await this.#look();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending.abort();
    await this.#loops;
  }

  async #look(): Promise<void> {
    const next = await see(this.#home, this.#eye);
    this.failovers.push(...changes(this.#last.roles, next.roles).map((text) => this.#timed(text)));
    for (const text of changes(this.#last.states, next.states)) this.#home.remark(this.#timed(text));
    this.#last = next;
  }

  async #listen(): Promise<void> {
    for (const text of await doctorSays(this.#home, this.#eye)) this.#sayOnce(`doctor: ${text}`, text);
  }

  async #repeat(everyMs: number, step: () => Promise<void>): Promise<void> {
    while (await sleep(everyMs, true, { signal: this.#ending.signal }).catch(() => false))
      await step().catch((error: unknown) => this.#sayOnce(messageOf(error)));
  }

  #sayOnce(text: string, key: string = text): void {
    if (!this.#said.has(withoutFigures(key))) this.#home.remark(this.#timed(text));
    this.#said.add(withoutFigures(key));
  }

  #timed(text: string): string {
    return `After ${seconds(monotonicMs() - this.#since)}, ${text}`;
  }
}

export async function see(home: YearLab, eye: LabHost): Promise<Sight> {
  const apps = [...Object.values(APPS), home.server.app];
  const [{ primary, follower, epoch }, [volume], addressed, peers, lists] = await Promise.all([
    home.server.status(eye),
    home.volumes(eye),
    holders(home.lab.hosts, FLOATING.ipv4),
    eye.api<readonly PeerResource[]>('GET', '/kith/peers'),
    Promise.all(apps.map((app) => eye.api<readonly DynoResource[]>('GET', `/apps/${app}/dynos`))),
  ]);
  const roles: Record<string, string> = {
    'the primary': `${primary.peer.name} in epoch ${epoch}`,
    'the volume': volume?.peer.name ?? 'none',
    'the floating address': addressed.map(({ name }) => name).join(' and ') || 'none',
  };
  const states: Record<string, string> = {
    ...Object.fromEntries(peers.map(({ name, state }) => [name, state])),
    'the follower': follower?.in_sync ? 'in sync' : 'behind',
    'the live copy': volume?.live_copy?.state ?? 'none',
  };
  for (const [index, app] of apps.entries()) {
    // Kith may move a slow follower, which serves no client.
    const dynos = (lists[index] ?? []).filter(
      ({ one_off, peer }) => !one_off && (app !== home.server.app || peer.id === primary.peer.id),
    );
    const names = dynos.map(({ id, peer }) => `${id.slice(-6)} on ${peer.name}`);
    roles[`the dynos of ${app}`] = names.toSorted().join(' and ') || 'none';
    states[app] = dynos.find(({ state }) => state !== 'up')?.state ?? 'up';
  }
  return { roles, states };
}

async function doctorSays(home: YearLab, eye: LabHost): Promise<readonly string[]> {
  return (await askDoctor(home, eye))?.map(({ id, message }) => `${id}: ${message}`) ?? ['no answer'];
}

function changes(before: Facts, after: Facts): readonly string[] {
  return Object.keys(before)
    .filter((name) => before[name] !== after[name])
    .map((name) => `${name} went from ${before[name]} to ${after[name]}`);
}

/** Keeps the digit in a host's name. */
function withoutFigures(text: string): string {
  return text.replaceAll(/\b\d[\d.,]*/g, '');
}
