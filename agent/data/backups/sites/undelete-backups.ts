import { z } from 'zod';
import type { UndeletionResource } from '../../../../src/api/data/backup.ts';
import { outcomeShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import type { BackupFile, BackupOutcome } from '../../../../src/ledger/backups/backup-types.ts';
import { isSamePlace } from '../../../../src/ledger/backups/describe-backup.ts';
import { allSnapshots } from '../../../../src/ledger/backups/snapshots.ts';
import { decodeOp, mentions } from '../../../../src/ledger/codec.ts';
import { type BackupParts, mustBeWritable } from '../parts.ts';
import { SiteClient } from './site-client.ts';
import { isRepositoryInUse, snapshotsIn } from '../../../../src/data/backups/restic-rules.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';

const KINDS = ['backup.run', 'restic.run'];
const recorded = z.object({ outcome: outcomeShape });

/** Has a site put its deleted files back, and lists their backups again. A repeat finishes an interrupted call. */
export async function undeleteBackups(parts: BackupParts, name: string): Promise<UndeletionResource> {
  const { localPeer } = parts;
  const target = { type: 'site', name } as const;
  mustBeWritable(parts, target);
  const site = new SiteClient(parts, name, parts.closing);
  const before = await contentsAt(site);
  const files = await site.ask({ do: 'undelete' }, z.int().min(0));
  const present = await contentsAt(site);
  let backups = 0;
  for await (const outcome of pastOutcomes(parts)) {
    const { schedules, runs } = localPeer.view().backups;
    const place = schedules.get(outcome.schedule)?.target;
    if (outcome.file === null || place === undefined || !isSamePlace(place, target)) continue;
    const needed = contentsOf(outcome.file);
    if (!needed.every((each) => present.has(each))) continue;
    if (runs.some(({ file }) => file !== null && contentsOf(file)[0] === needed[0])) continue;
    await localPeer.command({ type: 'backup.run', outcome, serial: outcome.serial }, BY_KITH);
    backups += 1;
  }
  await removeUnfinished(site, localPeer.view(), present.difference(before));
  return { files, backups };
}

/** The snapshots of unfinished backups have come back too. They may be inconsistent, and nothing else would delete them. */
async function removeUnfinished(site: SiteClient, view: View, returned: ReadonlySet<string>): Promise<void> {
  for (const each of returned) {
    const [name = '', id] = each.split('/');
    if (id === undefined || !isRepositoryInUse(view, name)) continue;
    if (!snapshotsIn(view, name).some(({ file }) => file?.sha256 === id))
      await site.remove(`${name}/snapshots/${id}`);
  }
}

/** Names archives and repositories, and each snapshot as `REPOSITORY/ID`. */
async function contentsAt(site: SiteClient): Promise<ReadonlySet<string>> {
  const present = new Set<string>();
  for (const each of (await site.names()).keys()) {
    present.add(each);
    if (!each.endsWith('.restic')) continue;
    for (const snapshot of await site.list(each, 'snapshots')) present.add(`${each}/${snapshot.name}`);
  }
  return present;
}

/** The view forgets a deleted backup, but its op stays on disk. */
async function* pastOutcomes({ store, log }: BackupParts): AsyncGenerator<BackupOutcome> {
  for await (const bytes of store.all((key, reason) => log.warn({ key, reason }, 'skipped a damaged op'))) {
    if (!KINDS.some((kind) => mentions(bytes, kind))) continue;
    const { kind, body } = decodeOp(bytes).op;
    const outcome = KINDS.includes(kind) ? recorded.safeParse(body).data?.outcome : undefined;
    if (outcome !== undefined) yield outcome;
  }
}

/** The archive and the snapshots of a backup. The first identifies it. */
function contentsOf({ name, sha256, restic, snapshots }: BackupFile): readonly string[] {
  if (restic !== undefined) return [`${name}/${sha256}`];
  const inRepository = snapshots && allSnapshots(snapshots).map(({ id }) => `${snapshots.repository}/${id}`);
  return [name ?? '', ...(inRepository ?? [])];
}
