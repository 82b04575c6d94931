/* A mount of the host's /etc/resolv.conf would keep the old file when that is replaced. So each dyno mounts a copy. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Chores } from '../../../lib/chores/chores.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { overwriteMounted } from '../../../lib/files/overwrite-mounted.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import type { DynoRecord } from '../keeper/protocol.ts';
import { HOST_RESOLVER, type DynoFiles } from './dyno-files.ts';

/** The file is polled, because it gets replaced and is often a symlink. */
const EVERY_MS = 10_000;

type Dynos = {
  readonly running: () => readonly DynoRecord[];
  readonly filesOf: (dyno: string) => DynoFiles;
};

export function followResolver({ running, filesOf }: Dynos, chores: Chores): void {
  /** What each running dyno's copy holds. */
  let texts = new Map<string, string>();
  const run = async (): Promise<void> => {
    const text = textOrEmpty(HOST_RESOLVER);
    // The file is being replaced.
    if (text === '') return;
    const dynos = running().map(({ dyno }) => dyno);
    for (const dyno of dynos.filter((each) => texts.get(each) !== text)) {
      const path = join(filesOf(dyno).etc, 'resolv.conf');
      if (existsSync(path) && textOrEmpty(path) !== text) await unlessMissing(overwriteMounted(path, text));
    }
    texts = new Map(dynos.map((dyno) => [dyno, text]));
  };
  chores.keep({ name: 'update name servers', everyMs: EVERY_MS, run });
}
