import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';

/** `busy-app.ts JOURNAL_MODE` keeps 50 uploads in its working folder. Each exists for as long as its row does. */
const database = new DatabaseSync('app.db');
database.exec(`PRAGMA journal_mode = ${process.argv[2]}; PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 200;
  CREATE TABLE uploads (id INTEGER PRIMARY KEY, filler); CREATE INDEX by_filler ON uploads (filler)`);
for (let id = 0; ; id += 1) {
  mkdirSync('draft');
  writeFileSync('draft/file', String(id));
  renameSync('draft', `upload-${id}`);
  database.exec(
    `BEGIN; INSERT INTO uploads VALUES (${id}, randomblob(9000)); DELETE FROM uploads WHERE id = ${id - 50}; COMMIT`,
  );
  rmSync(`upload-${id - 50}`, { recursive: true, force: true });
  if (id === 50) process.stdout.write('ready');
  await sleep(3);
}
