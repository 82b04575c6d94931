import { replicates, serverKind } from '../../../src/lib/databases/engines.ts';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { joined, peek } from '../../../src/lib/collections/peek.ts';
import {
  isOpen,
  primaryDyno,
  PROVIDER_VAR,
  serverVolume,
  type PrimaryDyno,
} from '../../../src/lib/databases/servers.ts';
import { PageHeaders } from '../../../src/data/databases/postgres-page-headers.ts';
import { tarBelow } from '../../../src/data/databases/tar-below.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { Program } from './program.ts';
import { startInServer } from './server-dyno.ts';

const SCRIPTS = join(import.meta.dirname, '../../../services/backups');
/** A server that is starting or changing its primary gets this long to open. */
const OPENING_MS = 30_000;
/** More than a script prints when it fails. */
const HEAD_BYTES = 4_096;
/** Time for the facts to show that a failure came from a switch or a crash. */
const NEWS_MS = 2_000;
/** A server with unlogged tables is first copied or verified, which prints nothing. */
const VERIFY_MS = 6 * 3_600_000;
/** The script is silent while its output waits, as for a slow target. */
const READER_MS = 3_600_000;
/** From `services/backups/postgresql`. */
const DAMAGED_TAG = 'kith:damaged';

/**
 * A consistent tar archive of a database server's volume. Null unless the volume belongs to one that is serving, and
 * that can make a complete archive meanwhile. PostgreSQL cannot if it has tablespaces or rejects `pg_basebackup`.
 */
export async function onlineBackup(
  { localPeer, logs }: { readonly localPeer: LocalPeer; readonly logs: Pick<Logs, 'append'> },
  ref: VolumeRef,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array> | null> {
  const app = localPeer.view().apps.get(ref.app);
  const volume = app && serverVolume(app);
  if (app === undefined || volume?.id !== ref.volume || volume.recovery !== undefined) return null;
  const engine = serverKind(serverVar(localPeer, app, PROVIDER_VAR))?.engine;
  if (engine === undefined || !replicates(engine)) return null;
  const primary = (): PrimaryDyno | null =>
    primaryDyno(localPeer.view().apps.get(app.id) ?? app, localPeer.peers());
  const serving = (dyno = primary()): string | null => (dyno !== null && isOpen(dyno) ? dyno.dyno : null);
  const isSettled = (): boolean => serving() !== null || (primary()?.phase ?? 'crashed') === 'crashed';
  await localPeer.when(isSettled, { withinMs: OPENING_MS, signal });
  const dyno = serving();
  if (dyno === null) return null;
  try {
    const { head, tail } = await peek(runBackup(localPeer, app.id, [engine, 'volume'], signal), HEAD_BYTES);
    return engine === 'postgresql' ? tarBelow('./postgresql', joined(head, tail)) : joined(head, tail);
  } catch (error) {
    if (!(error instanceof PlatformError) || error.code !== 'invalid_params') throw error;
    if (await localPeer.when(() => serving() !== dyno, { withinMs: NEWS_MS, signal })) throw error;
    logs.append({
      app: app.id,
      source: 'app',
      process: 'api',
      text: `Stopping the server to back it up. ${error.message}`,
    });
    return null;
  }
}

/** Streams the output of a script from `services/backups`, which runs in the primary's dyno. */
export async function* runBackup(
  localPeer: LocalPeer,
  app: AppId,
  words: readonly [Engine, ...string[]],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const args = ['-c', await backupScript(words[0]), ...words];
  const deadline = performance.now() + VERIFY_MS;
  const headers = words[0] === 'postgresql' ? new PageHeaders() : null;
  let [hasBegun, heldAt] = [false, -Infinity];
  const program = await Program.start(
    'The online backup',
    () => startInServer(localPeer, app, ['bash', args, {}]),
    signal,
    () =>
      Promise.resolve(
        performance.now() - heldAt < READER_MS ||
          (words[0] === 'postgresql' && !hasBegun && performance.now() < deadline),
      ),
  );
  try {
    for await (const chunk of program.output()) {
      hasBegun = true;
      // This marks the copy, and throws.
      if (headers?.areSound(chunk) === false)
        await buffer(runBackup(localPeer, app, ['postgresql', 'damaged'], signal));
      heldAt = performance.now();
      yield chunk;
      heldAt = -Infinity;
    }
  } catch (cause) {
    if (!(cause instanceof PlatformError) || !cause.message.includes(DAMAGED_TAG)) throw cause;
    throw new PlatformError(
      'conflict',
      'Cannot back up the server: some of its pages fail their checksums or are missing',
      {
        hint: 'Earlier backups are kept. See `kith doctor`. To save the damaged files anyway, stop the server first',
        cause,
      },
    );
  }
}

export function backupScript(name: Engine | 'rollback' | 'kept-redis'): Promise<string> {
  return readFile(join(SCRIPTS, name), 'utf8');
}

export function serverVar(localPeer: LocalPeer, { id, current, releases }: App, name: string): string | null {
  const sealed = current === null ? null : releases.get(current)?.config.get(name)?.value;
  return sealed == null ? null : localPeer.open(id, name, sealed);
}
