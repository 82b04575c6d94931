/*
 * Data directories with five years of signed history. Three hosts wrote it, and each app's ops alternate between them.
 * The last ops remove two hosts, so the directory's own peer, the founder, runs alone. Apps are named `app-0`, `app-1`
 * and so on, and want no dynos.
 */

import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, link, mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join, relative } from 'node:path';
import { pino } from 'pino';
import { createClusterCa } from '../../../agent/api/ca.ts';
import { loadSeed, openDataDir } from '../../../agent/boot/data-dir.ts';
import { CA_KEY_NAME } from '../../../src/ledger/authorities/authority-types.ts';
import { randomId } from '../../../agent/boot/past.ts';
import { DataKeys } from '../../../agent/hosts/keys/data-keys.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import type { ClusterId, Epoch, OpId } from '../../../src/ids.ts';
import { digest } from '../../../src/ledger/codec.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import { createSigner, signOp, type Signer } from '../../../src/ledger/signing.ts';
import { AppHistory, type WriteOp } from './app-history.ts';

export const LEDGER_SIZES = [10_000, 100_000, 1_000_000] as const;
const APPS_MAX = 300;
const HISTORY_MS = 5 * 365 * 24 * 3_600_000;
const BATCH_OPS = 2_000;

type Host = { readonly signer: Signer; readonly epoch: Epoch; height: number; head: OpId | null };

/** Fills the data directory `to` with about `ops` ops. Each size is generated once and kept in the temporary folder. */
export async function copyLongLedger(ops: number, to: string): Promise<void> {
  const from = await cachedLedger(ops);
  for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const folder = join(to, relative(from, entry.parentPath));
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const paths = [join(entry.parentPath, entry.name), join(folder, entry.name)] as const;
    // LevelDB never changes a table, so copies on the same disk can share it.
    await (entry.name.endsWith('.ldb') ? link(...paths).catch(() => copyFile(...paths)) : copyFile(...paths));
  }
}

/** The path of the original. Never start an agent on it. */
export async function cachedLedger(ops: number): Promise<string> {
  const path = join(tmpdir(), `kith-long-ledger-${userInfo().uid}-${ops}`);
  if (existsSync(path)) return path;
  const unfinished = await mkdtemp(`${path}.`);
  try {
    await writeLongLedger(ops, unfinished);
    if (!existsSync(path)) await rename(unfinished, path);
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
  return path;
}

/** Like `copyLongLedger`, without the cache. */
export async function writeLongLedger(ops: number, path: string, appCount?: number): Promise<void> {
  await using store = await openStore((await openDataDir(path)).store, pino({ level: 'silent' }));
  const keys = new DataKeys(path);
  const key = keys.create();
  const founder = newHost(loadSeed(path));
  const guests = [newHost(randomBytes(32)), newHost(randomBytes(32))];
  const pen = new Pen(founder, Math.floor(HISTORY_MS / (ops + 10)));
  const { certPem, keyPem } = await createClusterCa();
  const caKey = keys.seal(key, 'cluster', CA_KEY_NAME, keyPem);
  pen.write({ kind: 'cluster.found', name: 'founder', caCert: certPem, caKey }, []);
  pen.write({ kind: 'key.rotate', key }, []);
  const admissions = guests.map(({ signer: { peer } }, index) =>
    pen.write({ kind: 'member.admit', peer, invite: null, name: `retired-${index}` }, []),
  );
  const apps = Array.from(
    { length: appCount ?? Math.min(APPS_MAX, Math.ceil(ops / 30)) },
    (_, index) => new AppHistory(`app-${index}`, pen.write, (...secret) => keys.seal(key, ...secret)),
  );
  for (let turn = 0; pen.count < ops - guests.length; turn += 1) {
    const index = turn % apps.length;
    // An app changes its home peer after every ten changes.
    pen.host = guests[(index + Math.floor(turn / apps.length / 10)) % 3] ?? founder;
    apps[index]?.change();
    if (pen.unsaved.length >= BATCH_OPS) await store.append(pen.unsaved.splice(0));
  }
  pen.host = founder;
  for (const [index, { signer, epoch, height }] of guests.entries()) {
    const cut = height < 0 ? {} : { [epoch]: height };
    pen.write({ kind: 'member.remove', peer: signer.peer, cut }, admissions.slice(index, index + 1));
  }
  await store.append(pen.unsaved, { cluster: pen.cluster, epoch: founder.epoch });
}

function newHost(seed: Uint8Array): Host {
  return { signer: createSigner(seed), epoch: randomId(16) as Epoch, height: -1, head: null };
}

/** Signs ops as `host`, at even intervals. */
class Pen {
  readonly cluster = randomId(26) as ClusterId;
  readonly unsaved: StoredOp[] = [];
  readonly #startedAt = Date.now() - HISTORY_MS;
  readonly #everyMs: number;
  host: Host;
  count = 0;

  constructor(host: Host, everyMs: number) {
    this.host = host;
    this.#everyMs = everyMs;
  }

  readonly write: WriteOp = ({ kind, ...fields }, parents) => {
    const { host, cluster } = this;
    const hlc = { ms: this.#startedAt + this.count * this.#everyMs, n: 0 };
    const isRequested = kind === 'release' || kind === 'formation.scale';
    const body = isRequested ? { ...fields, stamp: digest(randomUUID()) } : fields;
    const position = { author: host.signer.peer, epoch: host.epoch, seq: host.height + 1, prev: host.head };
    const stored = signOp({ v: 1, cluster, ...position, hlc, parents, kind, body }, host.signer);
    host.height += 1;
    host.head = stored.id;
    this.count += 1;
    this.unsaved.push(stored);
    return stored.id;
  };
}
