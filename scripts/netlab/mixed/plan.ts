import { WAIT_MS } from '../../../src/data/live-copies/failover-wait.ts';
import { unitOf } from '../../../src/prng.ts';

const COPIES = [
  'pg-primary',
  'pg-follower',
  'redis-primary',
  'redis-follower',
  'volume-writer',
  'volume-copy',
] as const;
/** A fault strikes the host that has this role. For `all`, both primaries and the volume first move to the address. */
const ROLES = [...COPIES, 'pg-witness', 'address', 'all'] as const;
export type Role = (typeof ROLES)[number];

export type Pace = keyof typeof WAIT_MS;

type Traits = {
  readonly about: string;
  /** If this is the only fault, all writers must write again within this time. It allows for a busy machine. */
  readonly recoverMs?: number;
  /** The files stay readable, so a volume does not wait for this host. */
  readonly isReadable?: true;
  /** It needs a working cluster, so it cannot follow another fault. */
  readonly isFirst?: true;
  readonly roles?: readonly Role[];
};

const FAILOVER = { recoverMs: 180_000 } as const;
const DAMAGE = { isFirst: true, roles: COPIES } as const;
const TRAITS = {
  power: { about: 'The host loses power', ...FAILOVER },
  house: { about: 'All hosts lose power, and this one stays off', recoverMs: 420_000 },
  full: { about: 'Its disk fills up', ...FAILOVER, isReadable: true },
  'read-only': { about: 'Its disk turns read-only', ...FAILOVER, isReadable: true },
  fail: { about: 'Its disk fails reads and writes', ...FAILOVER },
  hang: { about: 'Its disk hangs', ...FAILOVER },
  rot: { about: "A bit flips in this role's data", ...DAMAGE },
  revert: { about: 'It boots from an older snapshot of its disk', ...DAMAGE },
  cable: { about: 'Its cable is pulled', ...FAILOVER },
  split: { about: 'It reaches clients, but no other host' },
  deaf: { about: 'It receives nothing from the other hosts' },
  link: { about: 'It cannot reach the next host' },
  loss: { about: 'It drops 20% of incoming packets' },
  agent: { about: 'Its agent dies, while its router and dynos run on' },
  stall: { about: 'Its agent freezes, while its router and dynos run on' },
  stray: { about: 'Its agent dies, and later starts without a link to the other hosts' },
  shutdown: { about: 'It is shut down' },
  lock: {
    about: 'It loses power while its dyno holds a lock',
    ...FAILOVER,
    isFirst: true,
    roles: ['pg-witness', 'pg-follower'],
  },
  refuse: { about: 'PostgreSQL takes no new connections', ...FAILOVER, isFirst: true, roles: ['pg-primary'] },
  memory: { about: 'Redis is full', isFirst: true, roles: ['redis-primary'] },
} as const;
export type Kind = keyof typeof TRAITS;
export const KINDS: Readonly<Record<Kind, Traits>> = TRAITS;

export type Fault = { readonly kind: Kind; readonly role: Role };

const TEMPERS = {
  worried: 'Types the hints of `doctor` at each host',
  stubborn: 'Types `peers:recover --force` at each host, for each host that is silent there',
  hasty: 'Types `peers:replace` for a silent host',
} as const;
export type Temper = keyof typeof TEMPERS;

/** The owner acts after `holdSeconds`, while the faults last. */
export type MixedRound = {
  readonly faults: readonly Fault[];
  readonly holdSeconds: number;
  readonly owner?: Temper;
};

const DISK_KINDS: readonly Kind[] = ['full', 'read-only', 'fail', 'hang'];
const SILENCING_KINDS: readonly Kind[] = ['power', 'house', 'fail', 'hang', 'cable', 'split', 'deaf'];
const SPLITTING_KINDS: readonly Kind[] = ['cable', 'split', 'deaf', 'link'];
const WORRYING_KINDS: readonly Kind[] = [
  'agent',
  'stall',
  'stray',
  'shutdown',
  'power',
  'house',
  'cable',
  'split',
];
const FIRST_KINDS: readonly Kind[] = [...DISK_KINDS, 'rot', 'revert', 'revert', 'power', 'lock'];
const SECOND_KINDS: readonly Kind[] = [
  ...DISK_KINDS,
  'power',
  'house',
  'house',
  'cable',
  'split',
  'deaf',
  'link',
  'loss',
];
/** Before a fast failover of a volume, after it, and after Kith has begun to replace a follower. */
const HOLD_SECONDS = [15, 50, 80] as const;
/** Replaces the two longer times if the volume's writer falls silent, so that a patient failover happens too. */
const PATIENT_SECONDS = WAIT_MS.patient / 1_000 + 30;

/** A round depends only on the seed, its number and the pace. One in five has a single fault. */
export function planRound(seed: number, number: number, pace: Pace): MixedRound {
  const pick = pickerOf(seed, number);
  const lists = number % 5 === 0 ? [Object.keys(KINDS) as Kind[]] : [FIRST_KINDS, SECOND_KINDS];
  const faults = lists.map((kinds, index): Fault => {
    const kind = pick(`kind ${index}`, kinds);
    return { kind, role: pick(`role ${index}`, KINDS[kind].roles ?? ROLES.filter((role) => role !== 'all')) };
  });
  const hold = pick('hold', HOLD_SECONDS);
  const mustOutlast =
    pace === 'patient' &&
    hold > HOLD_SECONDS[0] &&
    faults.some(({ kind, role }) => role === 'volume-writer' && SILENCING_KINDS.includes(kind));
  return { faults, holdSeconds: mustOutlast ? PATIENT_SECONDS : hold };
}

export function planOwnerRound(seed: number, number: number): MixedRound {
  const pick = pickerOf(seed, number);
  return {
    faults: [{ kind: pick('kind', WORRYING_KINDS), role: pick('role', ['all', ...COPIES]) }],
    holdSeconds: pick('hold', [20, 50]),
    owner: pick('owner', ['worried', 'worried', 'stubborn', 'hasty']),
  };
}

/** A command cannot stop a writer whose router is out of reach. */
export function allowsTwoWriters({ faults, owner }: MixedRound): boolean {
  return owner !== undefined && faults.some(({ kind }) => SPLITTING_KINDS.includes(kind));
}

/**
 * Reads a name such as `revert:pg-follower+house:pg-primary@50`. Only the first fault may destroy data: it strikes
 * while all copies are in sync, whereas a later one could hit the only copy of a commit.
 */
export function parseRound(name: string): MixedRound | null {
  const [, list, seconds, owner] = /^([^@/]+)(?:@(\d+))?(?:\/(\w+))?$/.exec(name) ?? [];
  if (owner !== undefined && !Object.hasOwn(TEMPERS, owner)) return null;
  const faults = list?.split('+').map(parseFault);
  if (faults === undefined || faults.length > 2 || !faults.every((fault) => fault !== null)) return null;
  const [brief, usual] = HOLD_SECONDS;
  return {
    faults,
    holdSeconds: Number(seconds ?? (recoverMsOf(faults) === null ? usual : brief)),
    ...(owner !== undefined && { owner: owner as Temper }),
  };
}

export function nameOf({ faults, holdSeconds, owner }: MixedRound): string {
  return `${faults.map(({ kind, role }) => `${kind}:${role}`).join('+')}@${holdSeconds}${owner === undefined ? '' : `/${owner}`}`;
}

/** Null if the cluster may stay down while these faults last. */
export function recoverMsOf([first, second]: readonly Fault[]): number | null {
  return first === undefined || second !== undefined ? null : (KINDS[first.kind].recoverMs ?? null);
}

/** How much longer than `recoverMsOf` the volume may stay down. */
export function volumeWaitMs(faults: readonly Fault[], pace: Pace): number {
  return faults.every(({ kind }) => KINDS[kind].isReadable) ? 0 : WAIT_MS[pace] - WAIT_MS.fast;
}

export function describeFaults(): string {
  const lines = Object.entries(KINDS).map(
    ([kind, { about, isFirst, roles = ROLES }]) =>
      `  ${kind.padEnd(10)} ${about}${isFirst ? ` (only as the first fault, for ${roles.join(', ')})` : ''}\n`,
  );
  const owners = Object.entries(TEMPERS).map(([temper, about]) => `  ${temper.padEnd(10)} ${about}\n`);
  return `mixed FAULT:ROLE[+FAULT:ROLE][@SECONDS][/OWNER] [--fast] [--hosts 2]\nRoles: ${ROLES.join(', ')}\nFaults:\n${lines.join('')}Owners:\n${owners.join('')}`;
}

function pickerOf(seed: number, number: number): <const T>(what: string, list: readonly T[]) => T {
  return <T>(what: string, list: readonly T[]): T =>
    list[Math.floor(unitOf(`${seed} ${number} ${what}`) * list.length)] as T;
}

function parseFault(text: string, index: number): Fault | null {
  for (const [kind, { isFirst, roles = ROLES }] of Object.entries(KINDS)) {
    const role = roles.find((each) => text === `${kind}:${each}`);
    if (role !== undefined && !(isFirst && index > 0)) return { kind: kind as Kind, role };
  }
  return null;
}
