import { unitOf } from '../../../src/prng.ts';

/** These events make hosts busy, but take none away. */
const BUSY_KINDS = {
  import: 'An app imports photos faster than the disks of the small hosts can write',
  build: "A build fills the PC's memory",
  spike: 'An app gets ten times the requests that it can answer',
  starts: 'Twelve dynos that start slowly are due on the PC at once',
  share: 'A share hangs during a backup',
  stall: "The PC's agent stands still, while its router and dynos run",
} as const;
export type BusyKind = keyof typeof BUSY_KINDS;

export const KINDS = {
  reboot: 'The host shuts down properly, and boots again',
  'both-off': 'Both small hosts are shut down',
  crash: 'The agent is killed, and the next one starts late',
  reload: 'The agent is reloaded',
  power: 'The host loses power',
  house: 'All hosts lose power, and this one boots last',
  upload: 'The PC loses power while a large upload is being copied',
  switch: 'The switch reboots',
  link: "The host's link drops",
  upgrade: '`kith upgrade` switches all hosts to a new version',
  sleep: 'The host sleeps like a laptop: its processes stand still, and its link is down',
  starve: "The host's processes run for only a tenth of the time",
  deploy: 'Both apps with a volume get a new build',
  ...BUSY_KINDS,
} as const;
export type Kind = keyof typeof KINDS;

/** In the order of the lab's hosts. */
export const HOSTS = ['pc', 'small1', 'small2'] as const;
export type HostName = (typeof HOSTS)[number];

/** `seconds` is how long the fault lasts, without the time to shut down or boot. */
export type YearEvent = { readonly kind: Kind; readonly host: HostName; readonly seconds: number };

type Row = readonly [
  kind: Kind,
  where: 'pc' | 'small',
  count: number,
  secondsMin: number,
  secondsMax: number,
];

/** A build and the starts take as long as they need. */
const BUSY: readonly Row[] = [
  ['import', 'pc', 1, 60, 60],
  ['build', 'pc', 1, 0, 0],
  ['spike', 'pc', 1, 15, 25],
  ['starts', 'pc', 1, 0, 0],
  ['share', 'pc', 1, 80, 90],
  ['stall', 'pc', 1, 20, 25],
];

export const ONLY_BUSY: readonly Kind[] = BUSY.map(([kind]) => kind);

const YEAR: readonly Row[] = [
  ['reboot', 'pc', 4, 30, 45],
  ['reboot', 'small', 8, 10, 20],
  ['both-off', 'pc', 2, 35, 50],
  ['crash', 'pc', 2, 35, 45],
  ['crash', 'small', 2, 10, 30],
  ['reload', 'pc', 4, 0, 0],
  ['reload', 'small', 4, 0, 0],
  ['power', 'pc', 1, 15, 40],
  // With the boot, the PC is silent for almost three minutes.
  ['power', 'pc', 1, 145, 145],
  ['power', 'small', 2, 10, 20],
  ['house', 'pc', 1, 5, 20],
  ['house', 'small', 1, 5, 20],
  ['upload', 'pc', 1, 45, 60],
  ['switch', 'pc', 2, 45, 90],
  ['link', 'pc', 3, 5, 40],
  ['link', 'small', 4, 5, 20],
  ['upgrade', 'pc', 2, 0, 0],
  ['sleep', 'pc', 1, 35, 45],
  ['sleep', 'small', 3, 15, 40],
  ['starve', 'pc', 1, 35, 45],
  ['starve', 'small', 1, 20, 30],
  ['deploy', 'pc', 10, 0, 0],
  ...BUSY,
];

/** The events in which a container differs most from a process. */
const WITH_DOCKER: readonly Row[] = [
  ['reboot', 'pc', 1, 40, 45],
  ['both-off', 'pc', 1, 30, 35],
  ['crash', 'pc', 1, 35, 40],
  ['power', 'pc', 1, 15, 20],
  ['switch', 'pc', 1, 35, 40],
  ['upgrade', 'pc', 1, 0, 0],
  ['deploy', 'pc', 1, 0, 0],
];

export type PlanOptions = {
  readonly seed: number;
  readonly hasDocker: boolean;
  /** By default, one year's events. More continue with the next year. */
  readonly count?: number | undefined;
  readonly kinds?: readonly Kind[] | undefined;
};

/** Every year has the same mix. The seed decides the order, the lengths, and which small host is struck. */
export function planYear({ seed, hasDocker, count, kinds }: PlanOptions): readonly YearEvent[] {
  const rows = kinds ? YEAR.filter(([kind]) => kinds.includes(kind)) : hasDocker ? WITH_DOCKER : YEAR;
  const deck = rows.flatMap((row) => Array.from({ length: row[2] }, () => row));
  const years = Array.from({ length: Math.ceil((count ?? 1) / deck.length) }, (_, year) =>
    deck
      .map(([kind, where, , min, max], index) => {
        const draw = (what: string): number => unitOf(`${seed} ${year} ${index} ${what}`);
        const small = draw('host') < 0.5 ? 'small1' : 'small2';
        const seconds = Math.round(min + draw('seconds') * (max - min));
        const event: YearEvent = { kind, host: where === 'pc' ? where : small, seconds };
        return { event, order: draw('order') };
      })
      .toSorted((a, b) => a.order - b.order),
  );
  return years.flatMap((year) => year.map(({ event }) => event)).slice(0, count);
}

export function isKind(word: string): word is Kind {
  return Object.hasOwn(KINDS, word);
}

export function isBusy(kind: Kind): kind is BusyKind {
  return Object.hasOwn(BUSY_KINDS, kind);
}

/** Reads a name such as `power:small1@20`. The host defaults to the PC, and a load has its usual length. */
export function parseEvent(name: string): YearEvent | null {
  const [, kind = '', where = 'pc', seconds] = /^([a-z-]+)(?::(\w+))?(?:@(\d+))?$/.exec(name) ?? [];
  const host = HOSTS.find((each) => each === where);
  if (!isKind(kind) || host === undefined || (isBusy(kind) && host !== 'pc')) return null;
  return { kind, host, seconds: Number(seconds ?? BUSY.find((row) => row[0] === kind)?.[3] ?? 0) };
}

export function nameOf({ kind, host, seconds }: YearEvent): string {
  const hasHost = !isBusy(kind) && !['both-off', 'upload', 'switch', 'upgrade', 'deploy'].includes(kind);
  return `${kind}${hasHost ? `:${host}` : ''}${seconds > 0 ? `@${seconds}` : ''}`;
}

/** A rough length with the recovery, by which events share a run's time. */
export function usualSeconds({ kind, host, seconds }: YearEvent): number {
  const isLong = isBusy(kind) || kind === 'upgrade' || (kind === 'reboot' && host === 'pc');
  return seconds + (isLong ? 100 : 25);
}

export function describeEvents(): string {
  const lines = Object.entries(KINDS).map(([kind, about]) => `  ${kind.padEnd(10)} ${about}\n`);
  const usage =
    'year|year-busy|year-docker [KIND[:HOST][@SECONDS]...] [--events COUNT] [--kinds KIND,...] [--minutes M]';
  return `${usage}\nHosts: ${HOSTS.join(', ')}\nKinds:\n${lines.join('')}`;
}
