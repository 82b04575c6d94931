import type { Logger } from 'pino';
import type { UnkeptDyno } from '../../../../src/api/data/unkept.ts';
import { sortUnkept } from '../../../../src/data/volumes/sort-unkept.ts';
import type { DynoLife } from '../../../../src/dynos/life/types.ts';
import type { AppId, DynoId, PeerId } from '../../../../src/ids.ts';
import type { Runtime } from '../../../../src/interfaces/runtime.ts';
import { grantedPaths } from '../../../../src/ledger/containers/privileges.ts';
import { runsServerScript } from '../../../../src/lib/databases/servers.ts';
import { DISPOSABLE_VAR, type UnkeptData } from '../../../../src/lib/reports/unkept-data.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import type { Writer } from '../../../../src/interfaces/unkept-files.ts';

/** Most frameworks write their database as they start. */
const FIRST_MS = 5_000;
/** Each later look waits as long as the dyno has run, within these bounds. */
const [AGAIN_MS_MIN, AGAIN_MS_MAX] = [10 * 60_000, 6 * 3_600_000];
/** For a diagnosis, a look stays valid for a share of the dyno's age, up to a limit. An open dashboard thus costs little. */
const [FRESH_SHARE, FRESH_MS_MAX] = [0.25, 2 * 60_000];
const LOOKS_AT_ONCE = 2;

export type UnkeptWatchParts = {
  readonly self: PeerId;
  readonly runtime: Pick<Runtime, 'scanFiles' | 'copyOut'>;
  readonly dynos: () => ReadonlyMap<DynoId, DynoLife>;
  readonly environment: (life: DynoLife) => Readonly<Record<string, string>>;
  readonly report: (dyno: DynoId, unkept: readonly UnkeptData[]) => void;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** Looks for data that this host's dynos keep outside their volumes, and puts it in their facts. */
export class UnkeptWatch {
  readonly #parts: UnkeptWatchParts;
  readonly #turns = new Semaphore(LOOKS_AT_ONCE);
  /** Each dyno's latest look, which may still be running. `at` is in monotonic ms. */
  readonly #looks = new Map<DynoId, { readonly at: number; readonly done: Promise<void> }>();
  readonly #sizes = new Map<DynoId, ReadonlyMap<string, number>>();

  constructor(parts: UnkeptWatchParts) {
    this.#parts = parts;
  }

  start(chores: Chores): void {
    chores.keepEach({
      name: 'look for data outside volumes',
      watch: () => [this.#parts.dynos()],
      due: () => this.#watched(),
      workOf: ({ dyno }) => `look for data outside volumes (${dyno})`,
      firstMs: FIRST_MS,
      everyMs: (life) => Math.min(Math.max(ageMs(life), AGAIN_MS_MIN), AGAIN_MS_MAX),
      run: (life) => this.#look(life, FIRST_MS / 2),
    });
  }

  /** Looks again where the latest look is old. */
  async refresh(): Promise<void> {
    const validMs = (life: DynoLife): number => Math.min(ageMs(life) * FRESH_SHARE, FRESH_MS_MAX);
    await Promise.all(this.#watched().map((life) => this.#look(life, validMs(life))));
  }

  async lookAt(app: AppId): Promise<readonly UnkeptDyno[]> {
    const ofApp = (): readonly DynoLife[] => this.#watched().filter(({ slot }) => slot.app === app);
    await Promise.all(ofApp().map((life) => this.#look(life, 0)));
    return ofApp().flatMap(({ dyno, slot: { type, index }, unkept = [] }) =>
      unkept.length === 0 ? [] : { peer: this.#parts.self, dyno, app, type, index, unkept },
    );
  }

  /** The dynos of a type that have written files of their own in the folder. */
  async writersAt(app: AppId, type: string, folder: string): Promise<readonly Writer[]> {
    const { self, runtime, dynos } = this.#parts;
    const { hasWritten } = await import('./has-written.ts');
    const isOwn = ({ slot, state }: DynoLife): boolean =>
      slot.app === app &&
      slot.type === type &&
      (state.tag === 'up' || state.tag === 'starting') &&
      !runsServerScript(slot) &&
      ![...slot.volumes.map(({ path }) => path), ...grantedPaths(slot.container)].some(
        (path) => isWithin(path, folder) || isWithin(folder, path),
      );
    const found = [...dynos().values()]
      .filter(isOwn)
      .map(async ({ dyno, slot, launchedAt }) =>
        (await hasWritten(await runtime.copyOut(dyno, folder).catch(() => null), launchedAt.wall))
          ? [{ peer: self, dyno, index: slot.index }]
          : [],
      );
    return (await Promise.all(found)).flat();
  }

  /** The size of the dyno's databases at or below these paths, at the latest look. */
  bytesAt(dyno: DynoId, paths: readonly string[]): number {
    return [...(this.#sizes.get(dyno) ?? [])]
      .filter(([path]) => paths.some((outer) => isWithin(outer, path)))
      .reduce((sum, [, bytes]) => sum + bytes, 0);
  }

  #watched(): readonly DynoLife[] {
    const dynos = this.#parts.dynos();
    for (const known of [this.#looks, this.#sizes])
      for (const dyno of known.keys()) if (!dynos.has(dyno)) known.delete(dyno);
    return [...dynos.values()].filter(({ state, slot }) => state.tag === 'up' && !runsServerScript(slot));
  }

  #look(life: DynoLife, validMs: number): Promise<void> {
    const last = this.#looks.get(life.dyno);
    if (last !== undefined && performance.now() - last.at < validMs) return last.done;
    const done = this.#scan(life);
    this.#looks.set(life.dyno, { at: performance.now(), done });
    return done;
  }

  /** After a failure, the previous result stands. */
  async #scan(life: DynoLife): Promise<void> {
    const { dyno, slot } = life;
    const { runtime, dynos, environment, report, closing, log } = this.#parts;
    try {
      const scan = await this.#turns.run(AbortSignal.any([closing]), async () => runtime.scanFiles?.(dyno));
      if (scan == null || closing.aborted) return;
      const mounts = [...slot.volumes.map(({ path }) => path), ...grantedPaths(slot.container)];
      const unkept = sortUnkept(scan, mounts, slot.format, environment(life)[DISPOSABLE_VAR]);
      if (scan.sizes !== undefined) this.#sizes.set(dyno, scan.sizes);
      if (JSON.stringify(unkept) !== JSON.stringify(dynos().get(dyno)?.unkept ?? [])) report(dyno, unkept);
    } catch (err) {
      log.info({ dyno, app: slot.app, err }, 'failed to look for data outside volumes');
    }
  }
}

function ageMs({ launchedAt }: DynoLife): number {
  return performance.now() - launchedAt.mono;
}
