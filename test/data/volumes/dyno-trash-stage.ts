import { mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pino } from 'pino';
import { DynoTrash, type DynoTrashParts } from '../../../agent/data/volumes/unkept/dyno-trash.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import { dynoFiles } from '../../../agent/dynos/runtimes/process/dyno-files.ts';
import { leftProcessFiles, scanLeftProcessFiles } from '../../../agent/dynos/runtimes/process/own-files.ts';
import { dynoCopyId } from '../../../src/api/data/ended-data.ts';
import type { DynoId, ReleaseId } from '../../../src/ids.ts';
import type { TrashableDyno } from '../../../src/interfaces/unkept-files.ts';
import { REF, volumeLedger } from './volume-stage.ts';

/** A database of one page, whose size does not depend on its rows. */
export const database = (rows: string = ''): string => `SQLite format 3\0\x04\0${rows}`.padEnd(1024, '\0');

/** A trash in `dir`, with dynos of the process runtime that have exited. */
export async function dynoTrashStage(dir: string) {
  const [ledger, said] = [volumeLedger(), [] as string[]];
  const folders = await VolumeFolders.open(join(dir, 'volumes'));
  const filesOf = (dyno: string) => dynoFiles(join(dir, 'dynos', dyno));
  const runtime: DynoTrashParts['runtime'] = {
    leftFiles: async (dyno) => leftProcessFiles(filesOf(dyno)),
    scanLeftFiles: (dyno) => scanLeftProcessFiles(filesOf(dyno)),
    remove: async () => {},
    removeLeft: async (dyno) => rmSync(filesOf(dyno).dir, { recursive: true }),
  };
  /** As after a start of the agent. */
  const open = (parts: Partial<DynoTrashParts> = {}) =>
    DynoTrash.open({
      dataDir: dir,
      runtime,
      folders,
      view: () => ledger.view,
      disposableOf: () => undefined,
      roomIn: async () => 2 ** 40,
      logs: { append: (line) => void said.push('text' in line ? line.text : '') },
      closing: new AbortController().signal,
      log: pino({ level: 'silent' }),
      ...parts,
    });
  function ran(
    trash: DynoTrash,
    dyno: string,
    written: Record<string, string>,
    about: Partial<TrashableDyno> = {},
  ) {
    const { app, etc } = filesOf(dyno);
    for (const [name, content] of Object.entries({ '../etc/passwd': '', ...written })) {
      mkdirSync(dirname(join(app, name)), { recursive: true });
      writeFileSync(join(app, name), content, 'latin1');
    }
    utimesSync(join(etc, 'passwd'), 1_000, 1_000);
    const slot = { app: REF.app, release: 'v1' as ReleaseId, type: 'web', index: 1, isOneOff: false };
    trash.expect(dyno as DynoId, { ...slot, format: 'slug', mounts: [], since: 0, ...about });
    return dyno as DynoId;
  }
  const trashDir = join(dir, 'volumes', '.trash');
  /** The dyno's copy, if the trash has one. */
  const copyOf = (dyno: string) => {
    const name = readdirSync(trashDir).find((each) => each.includes(dynoCopyId(dyno as DynoId)));
    return name && join(trashDir, name);
  };
  return { ledger, folders, runtime, said, open, ran, copyOf };
}
