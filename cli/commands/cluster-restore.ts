import { constants, createReadStream } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { RESTORE_HEADER, type RecoveryResource } from '../../src/api/data/backup.ts';
import type { ClusterResource } from '../../src/api/hosts/cluster.ts';
import { parseArchiveName } from '../../src/data/backups/backup-names.ts';
import { ERROR_CODES } from '../../src/errors.ts';
import { orAbsent } from '../lib/api/or-absent.ts';
import { unchecked } from '../lib/api/unchecked.ts';
import { restartedAsMember } from '../lib/hosts/join-cluster.ts';
import {
  PASSPHRASE_HELP,
  passphraseHeaders,
  readPassphrase,
  type Fields,
  parseTarget,
} from '../lib/data/backups.ts';
import { ApiError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { COPY_MS } from '../lib/data/volumes.ts';
import { copyInsteadOfFile, wrongCopy } from '../lib/data/copies.ts';
import type { UpdateProgress } from '../lib/print/screen.ts';

const STEP_MS = 1_000;
const RESTARTS_MAX = 3;

/** `id` tells a repeat from the restore of something else. */
type Source = { readonly id: string } & (
  | { readonly path: string; readonly bytes: number }
  | { readonly target: Fields; readonly name?: string | undefined }
);

export default defineCommand({
  args: {
    source: {
      is: 'required',
      summary: 'directory, site:NAME, https://HOST/BUCKET/PREFIX, or one backup of a cluster',
    },
  },
  flags: {
    rehearsal: { kind: 'boolean', summary: 'leave addresses, jobs and backups to the original cluster' },
    real: { kind: 'boolean', summary: 'replace the original cluster, even if one of its hosts answers' },
    partial: { kind: 'boolean', summary: 'use older backups of volumes that cannot be read' },
  },
  details: `To restore only a file, run \`kith backups --find NAME\`. Restore the cluster on a new host while its agent is running. The agent must not have any apps or peers yet. It becomes the only host of the restored cluster. A directory, bucket or backup site gives the newest data in it. A file gives the data of its time, and the volumes that it lacks come from backups beside it. If the original cluster answers, the result is a rehearsal. Small apps start first, and the command ends once all data is back. Repeat it to continue an interrupted restore. A wrong passphrase changes nothing. ${PASSPHRASE_HELP}`,
  examples: ['kith cluster:restore /mnt/nas/kith', 'kith cluster:restore home.tar.age --rehearsal'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    if (flags.rehearsal && flags.real) throw new UsageError('Use either --rehearsal or --real');
    const source = await findSource(context, args.source);
    const passphrase = await readPassphrase(world);
    const options = {
      source: source.id,
      partial: flags.partial,
      ...((flags.rehearsal || flags.real) && { rehearsal: flags.rehearsal }),
    };
    const left = await api.get('/kith/cluster');
    const patiently = { timeoutMs: COPY_MS };
    const finish = (cluster: ClusterResource): Promise<RecoveryResource | null> =>
      finishRestore(context, { source: source.id, partial: flags.partial }, cluster);
    const begin = (): Promise<RecoveryResource> =>
      'target' in source
        ? api.post(
            '/kith/cluster/restore',
            { ...options, passphrase, target: unchecked(source.target), name: source.name },
            patiently,
          )
        : api.putBytes('/kith/cluster/backup', {
            ...patiently,
            headers: {
              ...passphraseHeaders(passphrase),
              [RESTORE_HEADER]: Buffer.from(JSON.stringify({ ...options, path: source.path })).toString(
                'base64',
              ),
            },
            upload: { source: () => createReadStream(source.path), bytes: source.bytes },
          });
    const recovery = await screen.progress(
      'Restoring the cluster',
      async (update): Promise<RecoveryResource> => {
        using _ = showSteps(api, update);
        const earlier = await finish(left);
        if (earlier !== null)
          return {
            notes: [
              'An earlier command began this restore, and it is complete. It reported:',
              ...earlier.notes,
            ],
          };
        const begun = await begin();
        return (await finish(await restartedAsMember(api, world, left))) ?? begun;
      },
    );
    if (screen.isJson) return screen.json(recovery);
    for (const note of recovery.notes) screen.line(note);
  },
});

/** The agent restarts once more when Docker has imported the stack. @returns null if no such restore has begun */
async function finishRestore(
  { api, world }: Pick<Context, 'api' | 'world'>,
  body: { readonly source: string; readonly partial: boolean },
  first: ClusterResource,
): Promise<RecoveryResource | null> {
  for (let cluster = first, restarts = 0; ; restarts += 1) {
    try {
      return await orAbsent(api.post('/kith/cluster/restore/finish', body, { timeoutMs: COPY_MS }));
    } catch (error) {
      const isRefusal = error instanceof ApiError && error.id !== ERROR_CODES.restarting.id;
      if (isRefusal || restarts === RESTARTS_MAX) throw error;
      const next = await restartedAsMember(api, world, cluster).catch(() => null);
      if (next === null) throw error;
      cluster = next;
    }
  }
}

function showSteps(api: Context['api'], update: UpdateProgress): Disposable {
  let isOver = false;
  const look = async (): Promise<void> => {
    // The agent restarts midway. The restore's own requests report any lasting failure.
    const found = await api.get('/kith/cluster/restore').catch(() => null);
    if (isOver) return;
    if (found?.step != null) update(found.step, { isLogged: true });
    timer.refresh();
  };
  const timer = setTimeout(() => void look(), STEP_MS).unref();
  return {
    [Symbol.dispose](): void {
      isOver = true;
      clearTimeout(timer);
    },
  };
}

async function findSource({ api, world }: Pick<Context, 'api' | 'world'>, word: string): Promise<Source> {
  if (/^https?:\/\//.test(word)) {
    const [, url = word, name] = /^(.*)\/(kith-[^/]+\.age)$/.exec(word) ?? [];
    return { id: word, target: parseTarget(url, world, ''), name };
  }
  const [, site, file] = /^site:([^:/]+)(?:\/(kith-[^/]+\.age))?$/.exec(word) ?? [];
  if (site !== undefined) return { id: word, target: { type: 'site', site }, name: file };
  const local = resolve(world.cwd, word);
  // A schedule's target names a host that is gone.
  const onHost = /^[^:/]+:(\/.*)$/.exec(word)?.[1];
  // The agent may read what this user may not, such as a folder that only it owns.
  if (onHost === undefined && (await isDenied(local))) {
    const name = basename(local);
    if (parseArchiveName(name) !== null)
      return { id: local, target: { type: 'directory', path: dirname(local) }, name };
    if (!name.endsWith('.age')) return { id: local, target: { type: 'directory', path: local } };
  }
  const found = await stat(local).catch(async (error: unknown) => {
    if (onHost !== undefined) return null;
    throw wrongCopy(await copyInsteadOfFile(api, word, local, error), 'a file');
  });
  if (found?.isFile() === true)
    return { id: `${local} ${found.size} ${found.mtimeMs}`, path: local, bytes: found.size };
  if (found?.isDirectory() === false) throw new UsageError(`"${local}" is not a file or directory`);
  const path = found === null ? resolve(onHost ?? local) : local;
  return { id: path, target: { type: 'directory', path } };
}

function isDenied(path: string): Promise<boolean> {
  return access(path, constants.R_OK).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'EACCES',
  );
}
