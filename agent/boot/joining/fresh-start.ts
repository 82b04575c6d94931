/*
 * An unused box founds its cluster again before it becomes a site. The file `fresh-start` holds the invite and the step,
 * so that the next start goes on after a kill:
 *
 *   asked    The agent stops its router and keeper, which use the old key, and closes. It has lost nothing yet.
 *   decided  The box was still unused after its last write. The next start erases the ledger, keys and token.
 *   erased   The agent founds a cluster with the installer's settings, accepts the invite and removes the file.
 */
import { decode, encode } from '@ipld/dag-cbor';
import { existsSync, globSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFileSync, syncFolder } from '../../../outside/replace.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Stack } from '../../../src/ledger/cluster/cluster-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { isUnused } from '../../../src/peer/fresh-keys.ts';
import { parseSiteInvite } from '../../../src/sites/link/invite-token.ts';
import { readSpare, withChecksum } from '../../hosts/lib/spare-file.ts';
import { lossNote } from '../../hosts/store/damage-notes.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { DataDir } from '../data-dir.ts';
import type { Founding } from '../found.ts';
import type { ListenPorts } from '../past.ts';
import { awaitsMigration } from '../../../src/ledger/settings/fold-settings.ts';
import { CLUSTER_SETTINGS } from '../../../src/ledger/settings/setting-types.ts';

const FILE = 'fresh-start';
/** The keys, and the files that describe the cluster of those keys. */
const ERASED = [
  'key',
  'key-origin',
  'keys.json',
  'spare',
  'snapshots',
  'router/peer-cert.pem',
  'site-notes.json',
  'outages.json',
  'setbacks.json',
  'endings',
];

type Kept = Founding & Pick<View, 'webPorts' | 'stackOrder'> & { readonly stacks: readonly Stack[] };

export type FreshStart = { readonly invite: string; readonly ports: Partial<ListenPorts> } & (
  | { readonly step: 'asked'; readonly kept?: never }
  | { readonly step: 'decided' | 'erased'; readonly kept: Kept }
);

export function readFreshStart({ path }: DataDir): FreshStart | null {
  const text = readSpare(join(path, FILE));
  return text === null ? null : decode<FreshStart>(Buffer.from(text, 'base64'));
}

export function saveFreshStart({ path }: DataDir, start: FreshStart): void {
  replaceFileSync(join(path, FILE), withChecksum(Buffer.from(encode(start)).toString('base64')));
}

/** A damaged ledger can look unused, so the disk must agree with it. */
export function hasUserFiles({ path, store }: DataDir): boolean {
  const patterns = ['volumes/*', 'volumes/.trash/*', 'backups-*/*'];
  return existsSync(lossNote(store)) || globSync(patterns, { cwd: path }).length > 0;
}

/** Call with the last view of an agent that has closed, and has stopped its router and keeper. */
export function decideFreshStart(dir: DataDir, view: View): void {
  const start = readFreshStart(dir);
  if (start?.step !== 'asked' || !isUnused(view, parseSiteInvite(start.invite)) || hasUserFiles(dir)) return;
  const kept = {
    settingsOff: CLUSTER_SETTINGS.filter((name) => !view.settings.has(name) && !awaitsMigration(view, name)),
    hasPolicy: view.protection !== undefined,
    webPorts: view.webPorts,
    stackOrder: view.stackOrder,
    stacks: [...view.stacks.values()],
  };
  saveFreshStart(dir, { ...start, step: 'decided', kept });
}

/** Must run before anything else reads the data directory. */
export async function eraseIfDecided(dir: DataDir): Promise<void> {
  const start = readFreshStart(dir);
  if (start?.step !== 'decided') return;
  // Files may have been put here since.
  if (hasUserFiles(dir)) return await endFreshStart(dir);
  await eraseIdentity(dir, { keepsToken: false });
  saveFreshStart(dir, { ...start, step: 'erased' });
}

export async function eraseIdentity(
  dir: DataDir,
  { keepsToken }: { readonly keepsToken: boolean },
): Promise<void> {
  const paths = [
    dir.store,
    ...ERASED.map((name) => join(dir.path, name)),
    ...(keepsToken ? [] : [dir.token]),
  ];
  for (const path of paths) await rm(path, { recursive: true, force: true });
  await mkdir(dir.store, { mode: 0o700 });
  await syncFolder(dir.path);
}

export async function putBackSettings(
  localPeer: LocalPeer,
  { webPorts, stacks, stackOrder }: Kept,
): Promise<void> {
  if (webPorts !== null) await localPeer.command({ type: 'web.ports', ports: webPorts }, BY_KITH);
  for (const stack of stacks) await localPeer.command({ type: 'stack.set', ...stack }, BY_KITH);
  if (stackOrder !== null) await localPeer.command({ type: 'stack.order', order: stackOrder }, BY_KITH);
}

export async function endFreshStart({ path }: DataDir): Promise<void> {
  await rm(join(path, FILE), { force: true });
  await syncFolder(path);
}
