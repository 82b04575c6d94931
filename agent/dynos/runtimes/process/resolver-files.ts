/* A mount of the host's /etc/resolv.conf would keep the old file when that is replaced. So each dyno mounts a copy. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseResolvConf } from '../../../../src/dynos/networks/plan-resolver.ts';
import type { DynoId } from '../../../../src/ids.ts';
import type { Problem } from '../../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../../src/monitoring/problems/problem.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { overwriteMounted } from '../../../lib/files/overwrite-mounted.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { listProcesses } from '../../../lib/processes/process-tree.ts';
import type { DynoRecord } from '../keeper/protocol.ts';
import { HOST_RESOLVER, type DynoFiles } from './dyno-files.ts';

/** The file is polled, because it gets replaced and is often a symlink. */
const EVERY_MS = 10_000;

type Dynos = {
  readonly running: () => readonly DynoRecord[];
  readonly filesOf: (dyno: string) => DynoFiles;
};

export class ResolverFiles {
  readonly #dynos: Dynos;
  /** What each running dyno's copy holds. */
  #texts = new Map<string, string>();

  constructor(dynos: Dynos, chores: Chores) {
    this.#dynos = dynos;
    chores.keep({ name: 'update name servers', everyMs: EVERY_MS, run: () => this.#follow() });
  }

  /** Finds dynos of an older agent, which mount the host's file itself. One-off dynos end by themselves. */
  examine(host: string, appOf: (dyno: DynoId) => string | undefined): readonly Problem[] {
    const older = this.#dynos
      .running()
      .filter(({ dyno, containment }) => containment.tag === 'namespace' && !existsSync(this.#pathOf(dyno)));
    if (older.length === 0) return [];
    const settingsIn = (text: string): string => JSON.stringify(parseResolvConf(text));
    const current = settingsIn(textOrEmpty(HOST_RESOLVER));
    const processes = listProcesses();
    const stale = older.filter((record) => {
      const init = processes.find(({ parent }) => parent === record.pid)?.pid;
      const text = textOrEmpty(`/proc/${init}/root${HOST_RESOLVER}`);
      return text !== '' && settingsIn(text) !== current;
    });
    const apps = [...new Set(stale.flatMap(({ dyno }) => appOf(dyno as DynoId) ?? []))].toSorted();
    return apps.length === 0 ? [] : [problem('dyno_name_servers_old', { host, apps })];
  }

  async #follow(): Promise<void> {
    const text = textOrEmpty(HOST_RESOLVER);
    // The file is being replaced.
    if (text === '') return;
    const dynos = this.#dynos.running().map(({ dyno }) => dyno);
    for (const dyno of dynos.filter((each) => this.#texts.get(each) !== text)) {
      const path = this.#pathOf(dyno);
      if (existsSync(path) && textOrEmpty(path) !== text) await unlessMissing(overwriteMounted(path, text));
    }
    this.#texts = new Map(dynos.map((dyno) => [dyno, text]));
  }

  #pathOf(dyno: string): string {
    return join(this.#dynos.filesOf(dyno).etc, 'resolv.conf');
  }
}
