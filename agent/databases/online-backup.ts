import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isOpen, primaryDyno, PROVIDER_VAR, serverKind, serverVolume } from '../../src/databases/servers.ts';
import { tarBelow } from '../../src/databases/tar-below.ts';
import type { AppId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { VolumeRef } from '../../src/interfaces/volumes.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Engine } from '../../src/ledger/volumes/roles-types.ts';
import { Program } from './program.ts';
import { startInServer } from './server-dyno.ts';

const SCRIPTS = join(import.meta.dirname, '..', '..', 'services', 'backups');
/** A server that is starting or changing its primary gets this long to open. */
const OPENING_MS = 30_000;

/** A consistent tar archive of a database server's volume. Null unless the volume belongs to one that is serving. */
export async function onlineBackup(
  localPeer: LocalPeer,
  ref: VolumeRef,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array> | null> {
  const app = localPeer.view().apps.get(ref.app);
  const volume = app && serverVolume(app);
  if (app === undefined || volume?.id !== ref.volume || volume.recovery !== undefined) return null;
  const engine = serverKind(serverVar(localPeer, app, PROVIDER_VAR))?.engine;
  if (engine === undefined) return null;
  const state = (): 'stopped' | 'opening' | 'open' => {
    const dyno = primaryDyno(localPeer.view().apps.get(app.id) ?? app, localPeer.peers());
    if (dyno === null || dyno.phase === 'crashed') return 'stopped';
    return isOpen(dyno) ? 'open' : 'opening';
  };
  await localPeer.when(() => state() !== 'opening', { withinMs: OPENING_MS, signal });
  if (state() !== 'open') return null;
  const output = runBackup(localPeer, app.id, [engine, 'volume'], signal);
  return engine === 'postgresql' ? tarBelow('./postgresql', output) : output;
}

/** Streams the output of a script from `services/backups`, which runs in the primary's dyno. */
export async function* runBackup(
  localPeer: LocalPeer,
  app: AppId,
  words: readonly [Engine, ...string[]],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const args = ['-c', await backupScript(words[0]), ...words];
  const program = await Program.start(
    "The server's backup",
    () => startInServer(localPeer, app, ['bash', args, {}]),
    signal,
  );
  yield* program.output();
}

export function backupScript(name: Engine | 'rollback'): Promise<string> {
  return readFile(join(SCRIPTS, name), 'utf8');
}

export function serverVar(localPeer: LocalPeer, { id, current, releases }: App, name: string): string | null {
  const sealed = current === null ? null : releases.get(current)?.config.get(name)?.value;
  return sealed == null ? null : localPeer.open(id, name, sealed);
}
