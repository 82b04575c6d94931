import { mkdir, stat, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { judgeRestore } from '../../../../src/data/backups/test-restores/findings.ts';
import type { ProofTask } from '../../../../src/data/backups/test-restores/next-proof.ts';
import { openDump } from '../../../../src/data/databases/postgres-contents.ts';
import { ANY_TARGET, planLoad } from '../../../../src/data/databases/postgres-load.ts';
import { joined } from '../../../../src/lib/collections/peek.ts';
import { SERVER_TYPE } from '../../../../src/lib/databases/servers.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import type { OpenedDatabase, ProofFindings } from '../../../../src/ledger/backups/proof-types.ts';
import { currentSlug } from '../../../../src/ledger/releases/current-release.ts';
import { slugFor } from '../../../../src/ledger/releases/type-images.ts';
import { slugOn } from '../../../../src/ledger/releases/variants.ts';
import { usersOf } from '../../../../src/ledger/volumes/shares.ts';
import { fetchSlug, slugBlobs } from '../../../lib/files/slug-files.ts';
import { readUnsealed } from '../backup-files.ts';
import type { BackupParts, Chunks } from '../parts.ts';
import { type Bench, openDatabase } from './open-database.ts';
import { restoreFiles, type Room } from './restore-files.ts';
import { surveyFolder } from './survey-folder.ts';
import { howToFit, keptMiBOf, overBudget, usableBytes, withinBudget } from './within-budget.ts';
import { stackImageOf } from '../../../../src/ledger/cluster/stack-image.ts';
import { mustBeFound } from './must-be-found.ts';
import { serverOf } from './server-of.ts';
import { testCluster } from './test-cluster.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';
import { findAddonById } from '../../../../src/ledger/addons/attachments.ts';
import { serverKind } from '../../../../src/lib/databases/engines.ts';

/** Restores a backup into a scratch folder on this host, and opens its databases. Rejects if the restore fails. */
export async function testRestore(
  parts: BackupParts,
  task: ProofTask,
  budgetBytes: number,
  signal: AbortSignal,
): Promise<ProofFindings> {
  await mustBeFound({ ...parts, closing: signal }, task.backup);
  await using scratch = await parts.volumes.restores.scratch();
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => unlock(scratch.path));
  const keptMiB = await keptMiBOf(scratch.path, task.isScheduled === true);
  const limit = { bytes: await usableBytes(scratch.path, budgetBytes, keptMiB), budgetBytes };
  return await withinBudget(scratch.path, limit, keptMiB, (over) => {
    const room = { ...limit, scratch: scratch.path, signal: AbortSignal.any([signal, over]) };
    if (task.subject.type === 'cluster') return testCluster(parts, task.backup, room);
    return task.volume === null ? testDump(parts, task, room) : testVolume(parts, task, room);
  });
}

async function testVolume(parts: BackupParts, task: ProofTask, room: Room): Promise<ProofFindings> {
  const { folder, sample } = await restoreFiles(parts, task, room);
  await unlock(folder);
  const survey = await surveyFolder(folder, room.signal);
  const databases = (sample?.tooLarge ?? []).map(({ engine, path, bytes }): OpenedDatabase => ({
    engine,
    path: relative('/', join('/', path)),
    outcome: 'untried',
    detail: `its ${formatSize(bytes)} do not fit into the ${formatSize(room.bytes)} of disk space that the test may use. ${howToFit(room, bytes)}`,
  }));
  const bench = benchFor(parts, task, folder, room.signal);
  for (const found of survey.databases()) databases.push({ ...found, ...(await openDatabase(bench, found)) });
  const unopened = survey.unopened + (sample?.unopened ?? 0);
  return judgeRestore({ restored: survey.total, sampledFrom: sample?.from ?? null, databases, unopened });
}

async function testDump(
  parts: BackupParts,
  task: ProofTask,
  { scratch, signal, ...limit }: Room,
): Promise<ProofFindings> {
  const addon =
    task.subject.type === 'database' ? findAddonById(parts.localPeer.view(), task.subject.addon) : null;
  const engine = serverKind(addon?.service ?? null)?.engine ?? 'postgresql';
  if (task.backup.file.bytes > limit.bytes) throw overBudget(limit, task.backup.file.bytes);
  const folder = join(scratch, 'files');
  const dump = join(folder, 'dump');
  await mkdir(folder);
  const content = readUnsealed(parts, task.backup);
  await writeFile(dump, engine === 'postgresql' ? await asLoaded(content) : content, { signal });
  const restored = { files: 1, bytes: (await stat(dump)).size };
  const verdict = await openDatabase(benchFor(parts, task, folder, signal), {
    engine,
    path: 'dump',
    isDump: true,
  });
  return judgeRestore({
    restored,
    sampledFrom: null,
    databases: [{ engine, path: '', ...verdict }],
    unopened: 0,
  });
}

/** A PostgreSQL dump with the edits of a real restore. */
async function asLoaded(dump: Chunks): Promise<Chunks> {
  const { contents, head, tail } = await openDump(dump);
  const { edit, added } = planLoad(contents?.entries ?? [], { ...ANY_TARGET, resets: false, isOwn: true });
  return joined(contents?.edited(edit, added) ?? head, tail);
}

/** Uses today's images, because a real restore would run with them. */
function benchFor(parts: BackupParts, task: ProofTask, folder: string, signal: AbortSignal): Bench {
  const { localPeer, runtime } = parts;
  const owner = 'app' in task.subject ? localPeer.view().apps.get(task.subject.app) : undefined;
  const volume = task.volume === null ? undefined : owner?.volumes.get(task.volume);
  const users =
    owner && volume
      ? usersOf(localPeer.view(), owner, volume)
      : [{ app: serverOf(parts, task.subject), type: SERVER_TYPE }];
  return { runtime, folder, slugs: slugsOf(parts, users, signal), signal };
}

/** The images that these process types run now. */
export function slugsOf(
  { localPeer, runtime, blobs, holders }: BackupParts,
  users: readonly { readonly app: App | undefined; readonly type: string }[],
  signal: AbortSignal,
): Bench['slugs'] {
  const arch = localPeer.peers().find(({ peer }) => peer === localPeer.self)?.facts?.arch ?? '';
  return users.flatMap(({ app, type }) => {
    const slug = app && currentSlug(app);
    const here = app && slug && slugOn(app, slugFor(slug, type), arch);
    return here
      ? [
          () =>
            fetchSlug(
              { blobs, holders, when: (...args) => localPeer.when(...args) },
              slugBlobs(here, { image: stackImageOf(localPeer.view(), app, here, arch)?.id, runtime }),
              signal,
            ),
        ]
      : [];
  });
}

/** Read-only files would stop a server, and read-only folders their own removal. chmod skips links. */
export async function unlock(folder: string): Promise<void> {
  await run('chmod', ['-R', 'u+rwX', '--', folder], UNTIL_STUCK);
}
