import { join } from 'node:path';
import type { Attributes, Kind } from '../../lib/volume-files/inodes.ts';
import type { Spot } from '../verification/spots.ts';
import { type Change, CHUNK_BYTES, type Link, ROOT } from './changes.ts';
import { IndexDatabase } from './index-database.ts';

export type Node = {
  readonly id: number;
  readonly kind: Kind;
  readonly target: string;
  readonly size: number;
  /** JSON. */
  readonly attributes: string | null;
  /** Local to this host, like `stamp`. Null until a file has been found under one of the node's names. */
  readonly inode: string | null;
  /** Null if the file must be read again. */
  readonly stamp: string | null;
};

/** Two indexes with the same `token` describe the same tree. `role` is "mirror" while only batches change the files, and none is half applied. */
type Fact = 'token' | 'key' | 'role' | 'verification' | 'walked' | 'lost';
type ChunkRow = { readonly id: number; readonly chunk: number; readonly sums: Uint8Array };

const PAGE_ROWS = 256;

/** Describes a mirror. Writer and holder each keep one, and apply the same changes to it. */
export class FileIndex extends IndexDatabase {
  fact(name: Fact): string {
    return this.all<{ value: string }>('SELECT value FROM facts WHERE name = ?', name)[0]?.value ?? '';
  }

  setFact(name: Fact, value: string): void {
    if (this.fact(name) !== value) this.run('REPLACE INTO facts VALUES (?, ?)', name, value);
  }

  node(id: number): Node | undefined {
    return this.all<Node>('SELECT * FROM nodes WHERE id = ?', id)[0];
  }

  nodeWith(inode: string): Node | undefined {
    return this.all<Node>('SELECT * FROM nodes WHERE inode = ?', inode)[0];
  }

  nodeUpTo(id: number): Node | undefined {
    return this.all<Node>('SELECT * FROM nodes WHERE id <= ? ORDER BY id DESC LIMIT 1', id)[0];
  }

  lastId(): number {
    return this.#ids('SELECT max(id) AS id FROM nodes')[0] ?? ROOT;
  }

  /** The size of the files with an id above `low`, up to `high`. */
  bytesBetween(low: number, high: number): number {
    return (
      this.#ids('SELECT total(size) AS id FROM nodes WHERE nodes.id > ? AND nodes.id <= ?', low, high)[0] ?? 0
    );
  }

  firstIds(count: number): number[] {
    return this.#ids('SELECT id FROM nodes LIMIT ?', count);
  }

  child(parent: number, name: string): number | undefined {
    return this.#ids('SELECT id FROM links WHERE parent = ? AND name = ?', parent, name)[0];
  }

  /** The index may change while this runs. */
  *children(parent: number): Generator<Link> {
    const sql = `SELECT * FROM links WHERE parent = ? AND name > ? ORDER BY name LIMIT ${PAGE_ROWS}`;
    for (let after: string | undefined = ''; after !== undefined;) {
      const page: Link[] = this.all<Link>(sql, parent, after);
      yield* page;
      after = page[PAGE_ROWS - 1]?.name;
    }
  }

  linksTo(id: number): Link[] {
    return this.all<Link>('SELECT * FROM links WHERE id = ?', id);
  }

  linkTo(id: number): Link | undefined {
    return this.all<Link>('SELECT * FROM links WHERE id = ? LIMIT 1', id)[0];
  }

  isWithin(folder: number, ancestor: number): boolean {
    let at: number | undefined = folder;
    while (at !== undefined && at !== ancestor) at = this.linkTo(at)?.parent;
    return at === ancestor;
  }

  /** For messages. */
  pathTo(id: number): string {
    const names: string[] = [];
    for (let link = this.linkTo(id); link !== undefined; link = this.linkTo(link.parent))
      names.unshift(link.name);
    return Buffer.from(names.join('/') || '.', 'latin1').toString();
  }

  folders(): number[] {
    return this.#ids("SELECT id FROM nodes WHERE kind = 'folder'");
  }

  /** Files that have been seen in this folder, spread over all ages by Knuth's multiplicative hash. */
  sampleFiles(count: number): number[] {
    return this.#ids(
      `SELECT id FROM nodes WHERE kind = 'file' AND inode IS NOT NULL ORDER BY id * 40503 % 65536 LIMIT ${count}`,
    );
  }

  /** Nodes without a name. */
  orphans(): number[] {
    return this.#ids('SELECT id FROM orphans');
  }

  /** A chunk without sums holds only zeros. A single byte means unknown contents. */
  sums(id: number, chunk: number): Uint8Array | undefined {
    return this.all<ChunkRow>('SELECT sums FROM chunks WHERE id = ? AND chunk = ?', id, chunk)[0]?.sums;
  }

  hasChunks(id: number, from: number, to: number): boolean {
    return (
      this.#ids('SELECT id FROM chunks WHERE id = ? AND chunk >= ? AND chunk < ? LIMIT 1', id, from, to)
        .length > 0
    );
  }

  chunkCount(id: number): number {
    return this.#ids('SELECT count(*) AS id FROM chunks WHERE chunks.id = ?', id)[0] ?? 0;
  }

  nextChunk(id: number, from: number): number | undefined {
    return this.#ids(
      'SELECT chunk AS id FROM chunks WHERE chunks.id = ? AND chunk >= ? ORDER BY chunk LIMIT 1',
      id,
      from,
    )[0];
  }

  /** @param extra a name in this folder that the index lacks */
  noteDamage({ id, chunk }: Spot, extra: string = ''): void {
    this.run(
      'INSERT OR IGNORE INTO damage VALUES (?, ?, ?)',
      id,
      chunk,
      Buffer.from(extra, 'latin1').toString(),
    );
  }

  clearDamage({ id, chunk }: Spot): void {
    this.run('DELETE FROM damage WHERE id = ? AND chunk = ?', id, chunk);
  }

  clearDamageOf(id: number): void {
    this.run('DELETE FROM damage WHERE id = ?', id);
  }

  /** For when the index has been compared with the names and sizes on the disk. */
  clearMisfits(): void {
    this.run('DELETE FROM damage WHERE chunk < 0');
  }

  hasDamage(id: number): boolean {
    return this.#ids('SELECT id FROM damage WHERE id = ? LIMIT 1', id).length > 0;
  }

  damageCount(): number {
    return this.#ids('SELECT count(*) AS id FROM damage')[0] ?? 0;
  }

  /** One page. */
  damageAfter(after: Spot): (Spot & { readonly path: string })[] {
    const sql = `SELECT * FROM damage WHERE (id, chunk) > (?, ?) ORDER BY id, chunk LIMIT ${PAGE_ROWS}`;
    return this.all<Spot & { extra: string }>(sql, after.id, after.chunk).map(({ id, chunk, extra }) => ({
      id,
      chunk,
      path: join(this.pathTo(id), extra),
    }));
  }

  /** The time of the first backup that verified the file in the state that `mark` stands for. */
  backedUpAt(id: number, mark: number): number | undefined {
    return this.all<{ at: number }>('SELECT at FROM backups WHERE id = ? AND mark = ?', id, mark)[0]?.at;
  }

  hasBackupMark(id: number): boolean {
    return this.#ids('SELECT id FROM backups WHERE id = ?', id).length > 0;
  }

  noteBackup(id: number, mark: number, at: number): void {
    if (this.backedUpAt(id, mark) === undefined)
      this.run('REPLACE INTO backups VALUES (?, ?, ?)', id, mark, at);
  }

  /**
   * Takes over what an earlier index of the same folder knew about files with the same contents. Otherwise all files
   * would be read again, and their damage would pass for changes.
   */
  inherit(dir: string): void {
    this.run('ATTACH ? AS former', join(dir, 'index.db'));
    const lacks = (a: string, b: string): string =>
      `EXISTS (SELECT 1 FROM ${a}.chunks a LEFT JOIN ${b}.chunks b USING (id, chunk)
        WHERE a.id = old.id AND substr(a.sums, 1, 16) IS NOT substr(b.sums, 1, 16))`;
    this.run(`UPDATE main.nodes AS new SET inode = old.inode, stamp = iif(old.id = ${ROOT}, NULL, old.stamp)
      FROM former.nodes old WHERE new.id = old.id AND (old.id = ${ROOT} OR old.kind = 'file' AND new.kind = 'file'
        AND new.size = old.size AND new.attributes = old.attributes
        AND NOT ${lacks('main', 'former')} AND NOT ${lacks('former', 'main')})`);
    this.run(
      'INSERT INTO main.damage SELECT * FROM former.damage WHERE id IN (SELECT id FROM main.nodes WHERE inode IS NOT NULL)',
    );
    this.run("INSERT INTO main.facts SELECT * FROM former.facts WHERE name IN ('verification', 'walked')");
    this.run('INSERT INTO main.backups SELECT * FROM former.backups WHERE id IN (SELECT id FROM main.nodes)');
    for (const sql of ['COMMIT', 'DETACH former', 'BEGIN']) this.run(sql);
  }

  bind(id: number, inode: string): void {
    this.run('UPDATE nodes SET inode = NULL, stamp = NULL WHERE inode = ?', inode);
    this.run('UPDATE nodes SET inode = ? WHERE id = ?', inode, id);
  }

  unbindAll(): void {
    this.run('UPDATE nodes SET inode = NULL, stamp = NULL WHERE inode IS NOT NULL');
  }

  stamp(id: number, stamp: string | null): void {
    this.run('UPDATE nodes SET stamp = ? WHERE id = ? AND stamp IS NOT ?', stamp, id, stamp);
  }

  apply(change: Change): void {
    const { id } = change;
    switch (change.tag) {
      case 'create':
        this.run('INSERT INTO nodes (id, kind, target) VALUES (?, ?, ?)', id, change.kind, change.target);
        return this.run('INSERT INTO orphans VALUES (?)', id);
      case 'attributes':
        return this.run(
          'UPDATE nodes SET attributes = ? WHERE id = ?',
          JSON.stringify(change.attributes),
          id,
        );
      case 'size':
        return this.#resize(id, change.size);
      case 'chunk':
        return this.run(
          'REPLACE INTO chunks VALUES (?, ?, ?)',
          id,
          change.chunk,
          Buffer.from(change.sums, 'base64'),
        );
      case 'hole':
        return this.run(
          'DELETE FROM chunks WHERE id = ? AND chunk >= ? AND chunk < ?',
          id,
          change.from,
          change.to,
        );
      case 'link':
        this.run('INSERT INTO links VALUES (?, ?, ?)', change.parent, change.name, id);
        return this.run('DELETE FROM orphans WHERE id = ?', id);
      case 'unlink':
        this.run('DELETE FROM links WHERE parent = ? AND name = ?', change.parent, change.name);
        return this.run(
          'INSERT INTO orphans SELECT ? WHERE NOT EXISTS (SELECT 1 FROM links WHERE id = ?)',
          id,
          id,
        );
      case 'forget':
        for (const table of ['nodes', 'chunks', 'orphans', 'damage', 'backups'])
          this.run(`DELETE FROM ${table} WHERE id = ?`, id);
    }
  }

  /** The changes that make an empty index equal to this one. */
  *describe(): Generator<Change> {
    for (const { id, kind, target, size, attributes } of this.each<Node>('SELECT * FROM nodes')) {
      if (id !== ROOT) yield { tag: 'create', id, kind, target };
      if (size > 0) yield { tag: 'size', id, size };
      if (attributes !== null)
        yield { tag: 'attributes', id, attributes: JSON.parse(attributes) as Attributes };
    }
    for (const link of this.each<Link>('SELECT * FROM links')) yield { tag: 'link', ...link };
    for (const { id, chunk, sums } of this.each<ChunkRow>('SELECT * FROM chunks'))
      yield { tag: 'chunk', id, chunk, sums: Buffer.from(sums).toString('base64'), runs: [] };
  }

  #resize(id: number, size: number): void {
    if (this.#ids('SELECT id FROM nodes WHERE id = ? AND size > ?', id, size).length > 0) {
      this.run('DELETE FROM chunks WHERE id = ? AND chunk >= ?', id, Math.ceil(size / CHUNK_BYTES));
      this.run(
        "UPDATE chunks SET sums = x'00' WHERE id = ? AND chunk = ?",
        id,
        Math.floor(size / CHUNK_BYTES),
      );
    }
    this.run('UPDATE nodes SET size = ? WHERE id = ?', size, id);
  }

  #ids(sql: string, ...values: (number | string)[]): number[] {
    return this.all<{ id: number }>(sql, ...values).map(({ id }) => id);
  }
}
