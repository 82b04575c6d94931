import type { KeptCopyResource, KeptDataResource } from '../../../src/api/data/kept-copy.ts';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { APP } from '../databases/server.ts';
import { findRivals } from '../databases/verdict.ts';
import type { FilesLab } from '../files/files-lab.ts';
import { checkFolders, type Checked } from '../files/folders.ts';
import { until } from '../until.ts';
import { dataViolations, STORES, type Outage, type StoreName } from './checker.ts';
import type { MixedLab } from './mixed-lab.ts';

export type Audit = { readonly counts: readonly string[]; readonly problems: readonly string[] };

/** A host that has returned without a role may need this long to set its old data aside. */
const KEEP_MS = 60_000;

/** Looks for every write since the lab opened, first in the running stores and then in kept data. */
export async function audit(home: MixedLab, uncopied: Outage | null): Promise<Audit> {
  const counts: string[] = [];
  const problems: string[] = [];
  for (const store of STORES) {
    const verdict = await home.stores[store].check(home.access(store));
    const kept = await searchKept(
      home,
      store,
      verdict.lost.map(({ id }) => id),
      (rows) => dataViolations(store, { ...verdict, rivals: [] }, rows, uncopied).length === 0,
    );
    const found = verdict.lost.filter(({ id }) => kept.has(id)).length;
    if (verdict.lost.length > 0)
      counts.push(`${store} ${found} kept and ${verdict.lost.length - found} lost`);
    const rivals = findRivals(home.stores[store].acks(home.oneWriterSince));
    problems.push(...dataViolations(store, { ...verdict, rivals }, kept, uncopied));
  }
  const [isWhole] = await home.query('SELECT total = (SELECT count(*) FROM writes) FROM counter');
  if (isWhole !== true) problems.push('postgresql: The counter differs from the number of rows');
  const checked = await until('a check of the volume', () => home.ask<Checked>('check'), 1_000);
  return { counts, problems: [...problems, ...checked.problems.map((text) => `volume: ${text}`)] };
}

/** Does what a user does after rescuing the rows. The disks would otherwise fill up. */
export async function destroyKept(home: MixedLab): Promise<void> {
  for (const { id } of await listKept(home)) await home.sound.api('DELETE', `/kith/kept-copies/${id}`);
}

/** Opens the kept copies of a store in search of the missing rows. Waits for further copies until it has enough. */
async function searchKept(
  home: MixedLab,
  store: StoreName,
  missing: readonly string[],
  isEnough: (rows: ReadonlySet<string>) => boolean,
): Promise<ReadonlySet<string>> {
  const rows = new Set<string>();
  const opened = new Set<string>();
  const hasAll = (): boolean => missing.every((id) => rows.has(id));
  const search = async (): Promise<boolean> => {
    for (const copy of await listKept(home)) {
      if ((copy.engine ?? 'volume') !== store || opened.has(copy.id) || hasAll()) continue;
      opened.add(copy.id);
      try {
        for (const id of await (copy.engine === null
          ? readFiles(copy)
          : readDatabase(home, copy, copy.engine)))
          rows.add(id);
      } catch (error) {
        home.remark(`Could not open ${copy.path}: ${String(error)}`);
      }
    }
    return isEnough(rows);
  };
  // The caller reports the rows that are still missing.
  if (!hasAll()) await until('kept data', search, 2_000, KEEP_MS).catch(() => {});
  return rows;
}

export async function listKept({ sound }: FilesLab): Promise<readonly KeptCopyResource[]> {
  return (await sound.api<KeptDataResource>('GET', '/kith/kept-copies')).copies;
}

async function readFiles({ path }: KeptCopyResource): Promise<readonly string[]> {
  return (await checkFolders(path)).ids;
}

async function readDatabase(
  home: MixedLab,
  { id }: KeptCopyResource,
  engine: Engine,
): Promise<readonly string[]> {
  const { sound, servers } = home;
  const name = `KEPT_${id.toUpperCase()}`;
  const answer = await sound.kith(
    'backups:restore',
    id,
    '--database',
    servers[engine].addon,
    '--as',
    name,
    '--json',
    '-a',
    APP,
  );
  const { into } = JSON.parse(answer) as { into: { id: string } };
  const ids = await until(
    'the kept rows',
    () => home.askRows<readonly string[]>(`${engine}/ids`, `${name}_URL`),
    1_000,
  );
  await sound.api('DELETE', `/apps/${APP}/addons/${into.id}`);
  return ids;
}
