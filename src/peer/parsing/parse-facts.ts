import { z } from 'zod';
import type { PeerFacts } from '../../facts.ts';
import { COUNT_MAX, Flaw } from './read-fields.ts';
import { PROBLEM_LENGTH_MAX } from '../../lib/reports/replica.ts';
import { FILES_LISTED_MAX, PATH_LENGTH_MAX } from '../../lib/reports/mirror.ts';
import {
  UNKEPT_FOLDERS_MAX,
  UNKEPT_NAMES_MAX,
  UNKEPT_PATH_LENGTH_MAX,
  type UnkeptData,
} from '../../lib/reports/unkept-data.ts';

export const unkeptShape: z.ZodType<UnkeptData> = z.object({
  folder: z.string().max(UNKEPT_PATH_LENGTH_MAX),
  databases: z.array(z.string().max(UNKEPT_PATH_LENGTH_MAX)).max(UNKEPT_NAMES_MAX),
  isWhole: z.boolean(),
  isPartial: z.literal(true).exactOptional(),
});

/** The longest crash reason in `ends`. A longer one makes peers reject the whole record. */
export const END_LENGTH_MAX = 300;

const DYNOS_MAX = 100_000;
const BLOBS_MAX = 1_000_000;

const hostPort = z.string().max(300);
const replica = z.object({
  role: z.enum(['primary', 'follower']),
  epoch: z.number(),
  state: z.enum(['unknown', 'empty', 'idle', 'following', 'streaming', 'leading']).catch('unknown'),
  isOpen: z.boolean(),
  position: z.number().exactOptional(),
  lagBytes: z.number().exactOptional(),
  doubt: z.enum(['restarted', 'behind']).exactOptional(),
  hasFailed: z.literal(true).exactOptional(),
  isSwitching: z.literal(true).exactOptional(),
  slowFollower: z.object({ peer: z.string().max(128), stalls: z.number() }).exactOptional(),
  mayRestart: z.literal(true).exactOptional(),
  problem: z.string().max(PROBLEM_LENGTH_MAX).exactOptional(),
  fault: z.string().max(40).exactOptional(),
});
const dyno = z.object({
  slot: z.string().max(300),
  dyno: z.string().max(64),
  app: z.string().max(64),
  type: z.string().max(128),
  index: z.number().int().min(1).max(100_000),
  release: z.string().max(64),
  generation: z.string().max(128),
  claimedAt: z.object({ ms: z.number(), n: z.number() }),
  phase: z.enum(['fetching', 'starting', 'up', 'draining', 'stopping', 'crashed']),
  since: z.number(),
  size: z.string().max(64),
  command: z.string().max(32_768),
  port: z.number().int().min(1).max(65_535).nullable(),
  crashes: z.number().int().min(0),
  hasEnded: z.literal(true).exactOptional(),
  wasOverdue: z.literal(true).exactOptional(),
  isOverdue: z.literal(true).exactOptional(),
  cycling: z.literal(true).exactOptional(),
  root: z.string().max(64).exactOptional(),
  trial: z.string().max(20).exactOptional(),
  delay: z.string().max(20).exactOptional(),
  hint: z.string().max(1_000).exactOptional(),
  excuse: z.string().max(20).exactOptional(),
  answer: z.enum(['good', 'bad']).exactOptional(),
  reservedMiB: z.int().min(0).exactOptional(),
  usedMiB: z.int().min(0).exactOptional(),
  replica: replica.exactOptional(),
  trouble: z
    .object({ fault: z.string().max(40), problem: z.string().max(PROBLEM_LENGTH_MAX) })
    .exactOptional(),
  unkept: z.array(unkeptShape).max(UNKEPT_FOLDERS_MAX).exactOptional(),
});
const oneOff = z.object({
  dyno: z.string().max(64),
  app: z.string().max(64),
  name: z.string().max(64),
  release: z.string().max(64),
  command: z.string().max(32_768),
  size: z.string().max(64),
  phase: z.enum(['starting', 'up']),
  since: z.number(),
  isJob: z.literal(true).exactOptional(),
  volumes: z.array(z.string().max(64)).max(10_000).exactOptional(),
});
const disk = z.object({
  freeMiB: z.number(),
  totalMiB: z.number(),
  trouble: z.string().max(64).exactOptional(),
  volumesTotalMiB: z.number().min(0).exactOptional(),
  volumesFreeMiB: z.number().min(0).exactOptional(),
  isVolumesOnly: z.boolean().exactOptional(),
  isStalled: z.boolean().exactOptional(),
  uses: z
    .array(
      z.object({
        disk: z.string().max(64),
        kind: z.string().max(64),
        name: z.string().max(1_000),
        mib: z.number(),
      }),
    )
    .max(32)
    .exactOptional(),
});
const nap = z.object({
  turn: z.number().int().min(0).max(COUNT_MAX),
  revision: z.number().int().min(0),
  since: z.number(),
  isUsed: z.boolean(),
  isQuiet: z.boolean(),
});
const floating = z.object({
  term: z.number().int().min(0).exactOptional(),
  obstacle: z.string().max(64).exactOptional(),
  gateway: z.string().max(128).exactOptional(),
  isApart: z.literal(true).exactOptional(),
  isAnswered: z.literal(true).exactOptional(),
});
const damagedFile = z.object({ host: z.string().max(256), path: z.string().max(PATH_LENGTH_MAX) });
const verification = z.object({
  verifiedAt: z.number().nullable(),
  isRunning: z.boolean(),
  progress: z
    .object({
      doneBytes: z.number().min(0),
      totalBytes: z.number().min(0),
      secondsLeft: z.number().min(0).nullable(),
    })
    .exactOptional(),
  hasMoved: z.boolean().exactOptional(),
  mended: z.array(damagedFile.extend({ at: z.number() })).max(FILES_LISTED_MAX),
  damaged: z.array(damagedFile).max(2 * FILES_LISTED_MAX),
  problem: z.string().max(PROBLEM_LENGTH_MAX).nullable(),
});
const mirror = z.object({
  verification: verification.exactOptional(),
  hasLostRounds: z.boolean().exactOptional(),
  takesOverInSeconds: z.number().min(0).exactOptional(),
  awaitsAgent: z.literal(true).exactOptional(),
  lacksRoom: z.boolean().exactOptional(),
  neededBytes: z.number().min(0).exactOptional(),
  isAhead: z.boolean().exactOptional(),
  isDamaged: z.boolean().exactOptional(),
  copy: z.string().max(64),
  ageSeconds: z.number().min(0).exactOptional(),
  totalBytes: z.number().min(0).exactOptional(),
  copiedBytes: z.number().min(0).exactOptional(),
  secondsLeft: z.number().min(0).exactOptional(),
  sentBytes: z.number().min(0).exactOptional(),
  problem: z.string().max(PROBLEM_LENGTH_MAX).exactOptional(),
});
const facts = z.object({
  peer: z.string().max(128),
  incarnation: z.number().int().min(0),
  counter: z.number().int().min(0),
  series: z.string().max(64),
  name: z.string().max(256),
  version: z.string().max(64),
  format: z.number().int().min(1),
  arch: z.string().max(32),
  runtime: z.string().max(64),
  isolation: z.string().max(512),
  stacks: z.array(z.string().max(64)).max(32),
  docker: z
    .looseObject({
      state: z.string().max(64),
      detail: z.string().max(1_000),
      lacksStack: z.boolean().exactOptional(),
      helpersFailedFor: z.string().max(64).exactOptional(),
      awaitsRoom: z
        .array(z.object({ image: z.string().max(64), former: z.string().max(64).exactOptional() }))
        .max(32)
        .exactOptional(),
      hasOwnDisk: z.boolean().exactOptional(),
      renewing: z.string().max(1_000).exactOptional(),
      installing: z.string().max(200).exactOptional(),
      order: z.string().max(64).exactOptional(),
      since: z.number().exactOptional(),
    })
    .exactOptional(),
  oldInstallation: z.string().max(64).exactOptional(),
  hasStrangers: z.literal(true).exactOptional(),
  gpus: z.number().int().min(0).exactOptional(),
  closesPorts: z.literal(true).exactOptional(),
  runtimeDown: z.string().max(512).exactOptional(),
  dynosLost: z.literal(true).exactOptional(),
  labels: z.record(z.string(), z.string()),
  addrs: z.object({
    mesh: z.array(z.string().max(300)).max(32),
    api: hostPort,
    http: hostPort,
    proxy: hostPort,
  }),
  hosts: z.array(z.string().max(300)).max(32),
  forwarded: z.record(z.string().max(300), z.number().int().min(1).max(65_535)).exactOptional(),
  webPorts: z.array(z.number().int().min(1).max(65_535)).max(32),
  capacity: z.object({ memoryMiB: z.number(), cpus: z.number() }),
  disk: disk.exactOptional(),
  memoryUsedMiB: z.number().exactOptional(),
  ends: z.record(z.string().max(300), z.string().max(END_LENGTH_MAX)).exactOptional(),
  waits: z.record(z.string().max(300), z.string().max(1_000)).exactOptional(),
  slugWaits: z.record(z.string().max(64), z.string().max(1_000)).exactOptional(),
  normalWaits: z.array(z.string().max(300)).exactOptional(),
  checkProblems: z.record(z.string().max(64), z.string().max(1_000)).exactOptional(),
  sleep: z.record(z.string().max(64), nap).exactOptional(),
  portTally: z.object({ tried: z.number().int().min(0), closed: z.number().int().min(0) }).exactOptional(),
  floating: z.record(z.string().max(64), floating).exactOptional(),
  mirrors: z.record(z.string().max(64), mirror).exactOptional(),
  folders: z.record(z.string().max(64), z.string().max(64)).exactOptional(),
  electorate: z.string().max(64).exactOptional(),
  relayed: z.record(z.string().max(128), z.string().max(128)).exactOptional(),
  near: z.array(z.string().max(128)).max(32).exactOptional(),
  run: z.string().max(64),
  elders: z.array(z.string().max(64)).max(32).exactOptional(),
  unsent: z
    .object({
      to: z.string().max(128),
      kind: z.string().max(64),
      reason: z.string().max(64),
      bytes: z.number(),
    })
    .exactOptional(),
  load: z.number(),
  draining: z.boolean(),
  closing: z.string().max(64).exactOptional(),
  dynos: z.array(dyno).max(DYNOS_MAX),
  oneOffs: z.array(oneOff).max(1_000),
  tookOneOffs: z
    .array(z.object({ dyno: z.string().max(64), name: z.string().max(64), release: z.string().max(64) }))
    .max(100)
    .exactOptional(),
  blobs: z.array(z.string().max(64)).max(BLOBS_MAX),
  shy: z.array(z.string().max(300)).max(10_000),
});

const SHAPES: ReadonlyMap<string, z.ZodType> = new Map(Object.entries(facts.shape));
const REQUIRED = [...SHAPES].filter(([, shape]) => shape.type !== 'optional').map(([field]) => field);

/** Validates one field of a peer's facts. Unknown fields from newer peers pass. Throws `Flaw`. */
export function parseFact(field: string, value: unknown): unknown {
  const parsed = SHAPES.get(field)?.safeParse(value);
  if (parsed === undefined) return value;
  if (!parsed.success) throw new Flaw(`${field}: ${parsed.error.issues[0]?.message ?? 'invalid'}`);
  return parsed.data;
}

/** Whether facts that were put together from valid fields are valid as a whole. */
export function isComplete(record: PeerFacts): boolean {
  return (
    REQUIRED.every((field) => field in record) &&
    record.dynos.length <= DYNOS_MAX &&
    record.blobs.length <= BLOBS_MAX
  );
}
