/*
 * Some of PostgreSQL's indexes miss rows on another architecture. Kith's server scripts rebuild them
 * (services/postgresql/architecture). This does the same for any other PostgreSQL in a volume, such as a Compose service.
 * It looks whenever a dyno comes up, so it does not matter whether a move, a failover or a restore brought the files.
 */
import { join } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { finished } from 'node:stream/promises';
import { scriptsVersion } from '../../../../../outside/server-scripts.ts';
import { backOffMs } from '../../../../../src/back-off.ts';
import { INDEX_MARK, indexOrigin } from '../../../../../src/data/databases/index-origin.ts';
import { bundledScripts } from '../../../../../src/lib/databases/bundled-scripts.ts';
import type { DynoLife } from '../../../../../src/dynos/life/types.ts';
import { messageOf } from '../../../../../src/errors.ts';
import type { DynoId } from '../../../../../src/ids.ts';
import type { LocalPeer } from '../../../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../../../src/interfaces/logs.ts';
import type { ExecSpec, Runtime } from '../../../../../src/interfaces/runtime.ts';
import type { SlotVolume } from '../../../../../src/dynos/placement/types.ts';
import type { Problem } from '../../../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../../../src/monitoring/problems/problem.ts';
import { shellQuote } from '../../../../../src/lib/text/shell-quote.ts';
import { UNTIL_STUCK } from '../../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../../lib/chores/chores.ts';
import { findDataFolders, type DataFolder } from './find-data-folders.ts';
import { NOT_NEEDED, NOT_SERVED, rebuildSpec } from './rebuild-spec.ts';

const AGAIN = { firstMs: 1_000, maxMs: 60_000 };
/** Each attempt holds up the queries of a table, so the next one waits this many times as long as it took. */
const REST_FACTOR = 20;
/** A dyno may create or open its database some minutes after it is up. */
const LOOKS = 12;
const SAID_CHARS_MAX = 300;
const PROBLEMS_MAX = 10;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers'>;
  readonly runtime: Pick<Runtime, 'exec'>;
  readonly logs: Pick<Logs, 'append'>;
  readonly chores: Chores;
  readonly folderOf: (volume: SlotVolume) => string;
};

type Watch = {
  readonly life: DynoLife;
  looks: number;
  restMs: number;
  /** The dyno's own scripts rebuild the indexes, or none needs it. */
  isNeedless: boolean;
  /** By the path of the data in the dyno. */
  readonly problems: Map<string, Problem>;
};

export class IndexKeeper {
  readonly #parts: Parts;
  readonly #watches = new Map<DynoId, Watch>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  keep(dynos: () => ReadonlyMap<DynoId, DynoLife>): void {
    this.#parts.chores.keepEach({
      name: 'check the indexes in volumes',
      watch: () => [dynos()],
      due: () => this.#due(dynos()),
      workOf: ({ life }) => `check the indexes of ${life.slot.app} (${life.dyno})`,
      run: (watch, signal) => this.#look(watch, signal),
      everyMs: ({ restMs }) => restMs,
      cancels: true,
      withinMs: UNTIL_STUCK,
    });
  }

  problems(): readonly Problem[] {
    return [
      ...this.#watches
        .values()
        .flatMap(({ problems }) => problems.values())
        .take(PROBLEMS_MAX),
    ];
  }

  #due(dynos: ReadonlyMap<DynoId, DynoLife>): readonly Watch[] {
    for (const dyno of this.#watches.keys())
      if (dynos.get(dyno)?.state.tag !== 'up') this.#watches.delete(dyno);
    for (const [dyno, life] of dynos) {
      if (life.state.tag === 'up' && life.slot.volumes.length > 0 && !this.#watches.has(dyno))
        this.#watches.set(dyno, { life, looks: 0, restMs: 0, isNeedless: false, problems: new Map() });
    }
    return [...this.#watches.values()].filter(
      ({ isNeedless, looks, problems }) => !isNeedless && (looks < LOOKS || problems.size > 0),
    );
  }

  async #look(watch: Watch, signal: AbortSignal): Promise<void> {
    const { localPeer, folderOf } = this.#parts;
    const { slot } = watch.life;
    const app = localPeer.view().apps.get(slot.app);
    const scripts = watch.looks === 0 && app && bundledScripts(app);
    if (scripts) watch.isNeedless = scripts.commit === (await scriptsVersion('postgresql'));
    if (watch.isNeedless) return;
    const startedAt = performance.now();
    for (const volume of slot.volumes.filter(({ isReadOnly }) => isReadOnly !== true)) {
      // The checks of the disk report its errors.
      const folders = await findDataFolders(folderOf(volume)).catch(() => []);
      for (const folder of folders) if (!watch.isNeedless) await this.#tend(watch, volume, folder, signal);
    }
    watch.looks += 1;
    const restMs = watch.looks > 2 ? REST_FACTOR * (performance.now() - startedAt) : 0;
    watch.restMs = Math.max(restMs, backOffMs(AGAIN, watch.looks, Math.random()));
  }

  async #tend(
    watch: Watch,
    volume: SlotVolume,
    { path, names }: DataFolder,
    signal: AbortSignal,
  ): Promise<void> {
    const { life, problems } = watch;
    const { localPeer, logs } = this.#parts;
    const { apps } = localPeer.view();
    const { arch } = process;
    const folder = join(volume.path, path);
    const hasMoved = apps.values().some(({ volumes }) => volumes.get(volume.volume)?.from != null);
    const archs = localPeer.peers().map(({ facts }) => facts?.arch);
    const origin = indexOrigin(names, arch, hasMoved && archs.some((each) => (each ?? arch) !== arch));
    // The data may come from a host that has not been heard from.
    if (origin === 'native' && hasMoved && archs.includes(undefined)) return;
    if (origin === 'marked' || !names.includes('postmaster.pid') || names.includes('standby.signal')) {
      problems.delete(folder);
      return;
    }
    const isAtRisk = origin !== 'native';
    const [app, dyno] = [apps.get(life.slot.app)?.name ?? '', `${life.slot.type}.${life.slot.index}`];
    const mark = shellQuote(`cd ${shellQuote(folder)} && rm -f ${INDEX_MARK}* && touch ${INDEX_MARK}${arch}`);
    const report = (why: string | null): void => {
      if (isAtRisk)
        problems.set(
          folder,
          problem('volume_indexes_foreign', { app, dyno, volume: volume.name, mark, why }),
        );
    };
    if (!problems.has(folder)) report(null);
    const { status, said } = await this.#run(life.dyno, rebuildSpec(folder, arch, origin), signal);
    if (status !== 0 && status !== NOT_SERVED && status !== NOT_NEEDED) return report(said);
    problems.delete(folder);
    if (status === NOT_NEEDED) watch.isNeedless = true;
    if (status !== 0 || !isAtRisk) return;
    const text = `Rebuilt PostgreSQL's indexes in ${folder} for ${arch}`;
    logs.append({ app: life.slot.app, source: 'heroku', process: dyno, text });
  }

  async #run(
    dyno: DynoId,
    spec: ExecSpec,
    signal: AbortSignal,
  ): Promise<{ readonly status: number | null; readonly said: string }> {
    try {
      signal.throwIfAborted();
      const { stdio, ended } = await this.#parts.runtime.exec(dyno, spec);
      let said = '';
      stdio.on('data', (chunk: Buffer) => (said = (said + chunk.toString()).slice(0, SAID_CHARS_MAX)));
      const read = finished(addAbortSignal(signal, stdio), { writable: false });
      const [{ status }] = await Promise.all([ended, read]).finally(() => stdio.destroy());
      // Later lines can quote rows.
      return { status, said: said.trim().split('\n')[0] || `status ${status}` };
    } catch (error) {
      return { status: null, said: messageOf(error) };
    }
  }
}
