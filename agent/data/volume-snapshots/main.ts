/* The thread that makes one still tree. Its calls to the file system block. */
import { closeSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { openRoot } from '../lib/volume-files/handles.ts';
import { Tables } from '../lib/volume-files/tables.ts';
import { unless } from '../../lib/files/system-calls.ts';
import { AttemptFindings } from './attempt-findings.ts';
import { FileCopier } from './file-copier.ts';
import { FilePool } from './file-pool.ts';
import { LastTree } from './last-tree.ts';
import { PrivateTree } from './private-tree.ts';
import { POOL, type ThreadData, type TreeFailure, type TreeRequest, type TreeState } from './protocol.ts';
import { RestingFolders } from './resting-folders.ts';
import { SCHEMA } from './schema.ts';
import { StagedFiles } from './staged-files.ts';
import { VolumeFollower } from './volume-follower.ts';

/** The kernel queues 16,384 events by default. */
const EVENTS_EVERY_MS = 100;
/** Links and lists take room too. */
const STEPS_PER_ROOM_CHECK = 1_000;

type Parts = {
  readonly last: LastTree;
  readonly resting: RestingFolders;
  readonly follower: VolumeFollower;
  readonly tree: PrivateTree;
};

const data = workerData as ThreadData;
const owned = new DisposableStack();
const findings = new AttemptFindings();
const state = {
  ignoresCtime: false,
  inPlace: [] as readonly string[],
  bytes: 0,
  files: 0,
  unchangedAt: null as number | null,
  findings,
};
let parts: Parts | undefined;
let failure: TreeFailure | undefined;

const timer = setInterval(() => attempt(() => parts?.follower.readEvents()), EVENTS_EVERY_MS);
parentPort?.on('message', (request: TreeRequest) => {
  if (request.tag !== 'close')
    return parentPort?.postMessage(
      attempt(() => serve(request)),
      [],
    );
  clearInterval(timer);
  owned.dispose();
  parentPort?.close();
});

function serve(request: TreeRequest): TreeState {
  if (request.tag === 'pass') parts ??= survey(request.mapped, request.since);
  if (parts === undefined) throw new Error('it has not been surveyed');
  const { follower, tree, resting, last } = parts;
  if (request.tag === 'pass') follower.pass(request.mapped);
  if (request.tag === 'build') {
    state.ignoresCtime = tree.build(state.ignoresCtime);
    state.inPlace = tree.restingFolders().map(({ path, meta }) => `${path}/${meta}`);
  }
  if (request.tag === 'dismantle') state.files = tree.dismantle();
  if (request.tag === 'check') {
    const root = unless(['ENOENT'], () => owned.adopt(openRoot(data.source), closeSync));
    for (const { path } of tree.restingFolders()) state.files += resting.check(root, path);
    last.record(request.at, resting.total.names);
  }
  return state;
}

function survey(mapped: ReadonlySet<bigint>, since: number | null): Parts {
  const { source, dir, lastPath, stop } = data;
  let steps = 0;
  const mustGoOn = (): void => {
    if (Atomics.load(stop, 0) !== 0) throw new Error('it was cancelled');
    if (steps % STEPS_PER_ROOM_CHECK === 0) copier.mustHaveRoom(0);
    steps += 1;
  };
  const copier = new FileCopier(dir, mustGoOn);
  mkdirSync(join(dir, POOL), { recursive: true, mode: 0o700 });
  mustGoOn();
  const root = owned.adopt(openRoot(source), closeSync);
  const home = owned.adopt(openRoot(dir), closeSync);
  const tables = owned.use(new Tables(join(dir, 'tables'), SCHEMA));
  const last = owned.use(new LastTree(lastPath));
  const staged = new StagedFiles({ ...data, roomBytes: copier.roomBytes() });
  for (const ino of mapped) staged.mapped.add(ino);
  const shared = { ...data, root, home, tables, last, staged, findings, mustGoOn };
  const resting = new RestingFolders(shared);
  state.ignoresCtime = resting.survey(since);
  state.bytes = resting.total.bytes;
  if (resting.isUnchanged) state.unchangedAt = last.began;
  const pool = new FilePool({ ...shared, dir: join(dir, POOL), copier });
  const follower = owned.use(new VolumeFollower({ ...shared, pool, resting }));
  return { last, resting, follower, tree: new PrivateTree({ ...shared, pool, follower }) };
}

/** The first failure is final, because the tables may be incomplete after it. */
function attempt<T>(work: () => T): T | TreeFailure {
  try {
    return failure ?? work();
  } catch (error) {
    const text = `Cannot read the volume: ${messageOf(error)}`;
    const { code, message, hint } =
      error instanceof PlatformError
        ? error
        : new PlatformError(isNoSpace(error) ? 'disk_full' : 'internal', text);
    return (failure = { code, message, hint });
  }
}
