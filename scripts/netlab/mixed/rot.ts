import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { LabHost } from '../host.ts';
import { until } from '../until.ts';
import { followDoctor, healed } from './doctor.ts';
import type { MixedLab } from './mixed-lab.ts';
import type { Role } from './plan.ts';

/** Each round ends with its damage mended, because a later round could otherwise strike the last whole copy. */
type Rot = {
  readonly prepare?: (home: MixedLab) => Promise<void>;
  readonly strike: (home: MixedLab, host: LabHost) => Promise<void>;
  /** Makes Kith read the damaged data. Throws unless it is whole afterwards. */
  readonly reveal?: (home: MixedLab) => Promise<void>;
};

const INVOICES = 500;

const POSTGRESQL: Rot = {
  async prepare(home) {
    await home.query('DROP TABLE IF EXISTS invoices');
    await home.query(
      `CREATE TABLE IF NOT EXISTS invoices AS SELECT repeat('x', 200) AS body FROM generate_series(1, ${INVOICES})`,
    );
    await home.query('VACUUM FREEZE ANALYZE invoices');
    // Each switch restarts one server. The table is then on both disks, and in neither server's memory.
    await switchPrimary(home);
    await switchPrimary(home);
  },
  async strike(home, host) {
    const [path] = await home.query("SELECT pg_relation_filepath('invoices')");
    await flip(home, host, `volumes/*/postgresql/**/${String(path)}`);
  },
  async reveal(home) {
    await readInvoices(home);
    await switchPrimary(home);
    await readInvoices(home);
  },
};

/** Redis reads its files only when it starts. */
const REDIS: Rot = {
  async strike(home, host) {
    await home.cutPower(host);
    await flip(home, host, 'volumes/*/redis/appendonlydir/*.base.*');
  },
};

const VOLUME: Rot = {
  // A verification also brings the files from the copy's journal into its folder.
  prepare: verify,
  strike: (home, host) => flip(home, host, `volumes/{*,.mirrors/held/*/files}/??/${'?'.repeat(32)}`),
  reveal: verify,
};

export function rotOf(role: Role): Rot {
  if (role.startsWith('pg-')) return POSTGRESQL;
  return role.startsWith('redis-') ? REDIS : VOLUME;
}

/** Strikes the oldest file that matches. */
async function flip(home: MixedLab, { dir, disk, name }: LabHost, pattern: string): Promise<void> {
  const [file] = globSync(pattern, { cwd: dir })
    .map((path) => ({ path, stat: statSync(join(dir, path)) }))
    .toSorted((a, b) => a.stat.mtimeMs - b.stat.mtimeMs);
  if (file === undefined) throw new Error(`Found no ${pattern} on ${name}`);
  home.note(`A bit flips in ${file.path} on ${name}`);
  await disk.rot(file.path, Math.floor(file.stat.size / 2) - 1);
}

/** Like a switch, this is repeated, because the data may be on its way home. */
async function verify(home: MixedLab): Promise<void> {
  await until('a verification', () => home.kith('volumes:replicate', 'data', '--verify'), 5_000);
}

async function switchPrimary(home: MixedLab): Promise<void> {
  await until('a switch', () => home.sound.kith('pg:switch'), 5_000);
  await healed(home);
}

async function readInvoices(home: MixedLab): Promise<void> {
  const query = "SELECT count(*)::int FROM invoices WHERE body = repeat('x', 200)";
  const read = (): Promise<readonly number[]> =>
    home.askRows<readonly number[]>('postgresql/query', query).catch(async (error: unknown) => {
      await followDoctor(home);
      throw error;
    });
  const [count] = await until('doctor to lead to the whole table', read, 5_000);
  if (count !== INVOICES) throw new Error(`Only ${count} of ${INVOICES} invoices are whole`);
  await healed(home);
}
