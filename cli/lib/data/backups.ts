import { describeBackupProgress } from '../../../src/api/data/backup-progress.ts';
import { lstat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { resolve } from 'node:path';
import {
  type RecoveryResource,
  PASSPHRASE_HEADER,
  PASSPHRASE_LENGTH_MIN,
} from '../../../src/api/data/backup.ts';
import type { RecoveryPreviewResource, RunningBackupResource } from '../../../src/api/data/copy.ts';
import { DOWNLOAD_HEADER } from '../../../src/api/data/download.ts';
import type { Query } from '../../../src/api/client.ts';
import type { RequestExtras } from '../api/client.ts';
import { warnIfInCheckout } from '../deploys/checkout-warning.ts';
import { CliError, UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { readSecret } from '../line/prompt.ts';
import type { World } from '../line/world.ts';
import { COPY_MS, volumesPath, whileRestoring } from './volumes.ts';
import { writeWhole } from '../write-whole.ts';
import { orAbsent } from '../api/or-absent.ts';
import type { UpdateProgress } from '../print/screen.ts';
import type { Consent } from '../../../src/api/hosts/evidence.ts';
import { formatSize } from '../../../src/lib/text/format-size.ts';

export type Fields = { readonly type: string } & Readonly<Record<string, string | undefined>>;
type Session = Pick<Context, 'api' | 'screen' | 'world'>;

export const PASSPHRASE_HELP = 'The passphrase comes from KITH_BACKUP_PASSPHRASE, a prompt or stdin.';

export async function readPassphrase(world: World): Promise<string> {
  return mustBeLong(await askPassphrase(world, 'Passphrase: '));
}

export async function readNewPassphrase(world: World): Promise<string> {
  return repeated(world, await readPassphrase(world));
}

/** Undefined if none is given, so that a schedule keeps the one that it has. */
export async function readChangedPassphrase(world: World): Promise<string | undefined> {
  const passphrase = await askPassphrase(world, 'Passphrase (Enter keeps that of an existing schedule): ');
  return passphrase === '' ? undefined : repeated(world, mustBeLong(passphrase));
}

async function askPassphrase(world: World, question: string): Promise<string> {
  return world.env['KITH_BACKUP_PASSPHRASE'] ?? (await readSecret(world, question));
}

function mustBeLong(passphrase: string): string {
  if (passphrase.length >= PASSPHRASE_LENGTH_MIN) return passphrase;
  throw new UsageError(
    `Expected a passphrase of at least ${PASSPHRASE_LENGTH_MIN} characters, got ${passphrase.length}`,
    PASSPHRASE_HELP,
  );
}

/** Asks again at a prompt, because a typo would make the backup useless. */
async function repeated(world: World, passphrase: string): Promise<string> {
  const isTyped = world.stdin.isTTY === true && world.env['KITH_BACKUP_PASSPHRASE'] === undefined;
  if (!isTyped || (await readSecret(world, 'Repeat it: ')) === passphrase) return passphrase;
  throw new CliError('The passphrases differ. Nothing was changed');
}

export function passphraseHeaders(passphrase: string): Readonly<Record<string, string>> {
  return { [PASSPHRASE_HEADER]: Buffer.from(passphrase).toString('base64') };
}

export function backupSchedulePath(id: string): `/kith/backup-schedules/${string}` {
  return `/kith/backup-schedules/${encodeURIComponent(id)}`;
}

export function backupProgress(backup: RunningBackupResource): string {
  return describeBackupProgress(backup);
}

export function parseAppAndName(flag: string, text: string): { readonly app: string; readonly name: string } {
  const [, app, name] = /^([^/]+)\/([^/]+)$/.exec(text) ?? [];
  if (app === undefined || name === undefined)
    throw new UsageError(`Expected ${flag} APP/NAME, got "${text}"`);
  return { app, name };
}

export async function saveBackup(
  session: Session,
  url: string,
  file: string,
  extras: RequestExtras = {},
): Promise<void> {
  const saved = await fetchBackup(session, url, file, extras);
  if (session.screen.isJson) session.screen.json(saved);
}

export async function fetchBackup(
  { api, screen, world }: Session,
  url: string,
  file: string,
  extras: RequestExtras = {},
): Promise<{ readonly path: string; readonly bytes: number }> {
  const path = resolve(world.cwd, file);
  await mustBeNewFile(path, 'Choose another file name');
  let isPacked = false;
  const save = async (): Promise<number> => {
    const response = await api.stream(url, { ...extras, timeoutMs: COPY_MS });
    isPacked = response.headers['content-type'] === 'application/zstd';
    return writeWhole(path, response).catch(async (cause: unknown) => {
      if (response.errored?.message !== 'aborted') throw cause;
      const id = response.headers[DOWNLOAD_HEADER];
      const failure =
        typeof id === 'string' ? await api.get(`/kith/downloads/${id}`).catch(() => null) : null;
      throw new CliError('The backup was interrupted, so no file was saved', {
        hint: failure?.error?.message ?? 'The agent logs the cause as "download aborted"',
        cause,
      });
    });
  };
  const bytes = await screen.progress(
    'Saving the backup',
    save,
    (size) => `done, ${formatSize(size)} in ${path}${isPacked ? ', packed as .tar.zst' : ''}`,
  );
  await warnIfInCheckout({ screen, world }, path);
  return { path, bytes };
}

/** Ends a command that makes a backup on request, and writes it to `file`. */
export async function saveNewBackup(
  { screen, world }: Session,
  file: string,
  label: string,
  request: (update: UpdateProgress) => Promise<IncomingMessage>,
): Promise<void> {
  const path = resolve(world.cwd, file);
  await mustBeNewFile(path, 'Choose another file name with --output');
  const bytes = await screen.progress(
    label,
    async (update) => writeWhole(path, await request(update)),
    (written) => `done, ${formatSize(written)} in ${path}`,
  );
  await warnIfInCheckout({ screen, world }, path);
  if (screen.isJson) screen.json({ path, bytes });
}

async function mustBeNewFile(path: string, hint: string): Promise<void> {
  if ((await lstat(path).catch(() => null)) !== null)
    throw new CliError(`Cannot write "${path}": it already exists`, { hint });
}

/** Says what a recovery would lose. Null if the volume is gone. */
export async function warnOfLosses(
  { api, screen }: Session,
  { app, name }: { readonly app: string; readonly name: string },
  backup?: string,
): Promise<RecoveryPreviewResource | null> {
  const query: Query = backup === undefined ? '' : `?backup=${encodeURIComponent(backup)}`;
  const preview = await orAbsent(api.get(`${volumesPath(app, name)}/recover${query}`));
  for (const loss of preview?.losses ?? []) screen.warn(loss);
  return preview;
}

/** Recovers a volume and prints where its data came from. */
export async function requestRecovery(
  { api, screen }: Session,
  { app, name }: { readonly app: string; readonly name: string },
  body: Consent & {
    readonly peer: string | undefined;
    readonly backup?: string | undefined;
    readonly replaces?: string;
  },
): Promise<RecoveryResource> {
  const recovery = await screen.progress(
    `Recovering ${screen.paintErr.cyan(name)} of ${screen.app(app)}`,
    (update) =>
      whileRestoring(api, app, update, () =>
        api.post(`${volumesPath(app, name)}/recover`, body, { timeoutMs: COPY_MS }),
      ),
  );
  if (!screen.isJson) for (const note of recovery.notes) screen.line(note);
  return recovery;
}

/** The NAME in `site:NAME`. With a slash after the colon, `site` is a host. */
export function siteOfTarget(text: string): string | undefined {
  return /^site:([^:/]+)$/.exec(text)?.[1];
}

/** @param lead what precedes the target on the command line */
export function parseTarget(text: string | undefined, { env }: World, lead: string): Fields {
  const forms = `Use ${lead}PEER, ${lead}PEER:/DIRECTORY or a bucket's URL: ${lead}https://HOST/BUCKET/PREFIX`;
  if (text === undefined) throw new UsageError('No target specified', forms);
  if (/^https?:\/\//.test(text)) {
    const {
      AWS_ACCESS_KEY_ID: access_key_id,
      AWS_SECRET_ACCESS_KEY: secret_access_key,
      AWS_REGION: region,
    } = env;
    if (access_key_id && secret_access_key)
      return { type: 's3', url: text, region, access_key_id, secret_access_key };
    throw new UsageError('No access key for the bucket', 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  }
  const site = siteOfTarget(text);
  if (site !== undefined) return { type: 'site', site };
  if (!/[:/]/.test(text)) return { type: 'peer', peer: text };
  const [, peer, path] = /^(?:([^:/]+):)?(\/[^/].*)$/.exec(text) ?? [];
  if (path === undefined) throw new UsageError(`Invalid target "${text}"`, forms);
  return { type: 'directory', peer, path };
}
