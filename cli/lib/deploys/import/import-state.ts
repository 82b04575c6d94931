import { randomUUID } from 'node:crypto';
import { formatFence, IMPORT_FENCE_HEADER } from '../../../../src/api/import-fence.ts';
import type { ImportResource } from '../../../../src/api/import.ts';
import type { ImportStage } from '../../../../src/ledger/imports/import-types.ts';
import type { AppPath, BodyAt } from '../../../../src/api/client.ts';
import type { Client } from '../../api/client.ts';
import { ApiError } from '../../line/cli-error.ts';
import type { SourceApp, SourceProcess } from './source.ts';

/** The parts of an app that a cutover changes at the source. */
export type Activity = Pick<SourceApp, 'formation' | 'isInMaintenance' | 'hasPausedJobs'>;

type Progress = {
  /** For each imported thing, such as `config:PORT`, a hash of its value at the source. */
  readonly marks: Record<string, string>;
  /** The source's activity before the cutover. */
  activity: Activity;
  /** The formation to run here after the cutover. */
  formation: readonly SourceProcess[];
  /** The source's databases and volumes: their names for messages, by the keys of their marks. */
  data?: Readonly<Record<string, string>>;
};

/** An app's import record. Changes reach the cluster with `save`, which also stops any earlier run. */
export class ImportState {
  readonly name: string;
  /** `/apps/NAME`. */
  readonly path: AppPath;
  readonly source: ImportResource['source'];
  readonly addons: Record<string, string> = {};
  stage: ImportStage = 'preview';
  progress: Progress = { marks: {}, activity: { formation: [], isInMaintenance: false }, formation: [] };
  readonly #api: Client;
  readonly #run: string;
  /** The run that wrote the record, as far as this one knows. */
  #savedBy: string | undefined;
  #saved: string | null = null;

  /** @param run the same for all apps of one command */
  constructor(api: Client, run: string, name: string, source: ImportResource['source']) {
    this.#api = api;
    this.#run = run;
    this.name = name;
    this.path = `/apps/${encodeURIComponent(name)}`;
    this.source = source;
  }

  static async load(api: Client, record: ImportResource, run: string = randomUUID()): Promise<ImportState> {
    const state = new ImportState(api, run, record.app.name, record.source);
    const { progress } = await api.get(`/kith${state.path}/import/progress`);
    state.progress = JSON.parse(progress) as Progress;
    state.stage = record.stage;
    Object.assign(state.addons, record.addons);
    state.#savedBy = record.run;
    state.#saved = JSON.stringify(state.#body(record.stage));
    return state;
  }

  /** Until it is disposed, the cluster rejects every request of `api` once another run claims one of the apps. */
  static fence(api: Client, states: readonly ImportState[]): Disposable {
    return api.addHeaders(() => {
      const claimed = states.filter((state) => state.#savedBy === state.#run);
      const [first] = claimed;
      if (first === undefined) return {};
      return {
        [IMPORT_FENCE_HEADER]: formatFence({ run: first.#run, apps: claimed.map(({ name }) => name) }),
      };
    });
  }

  get isNew(): boolean {
    return this.#saved === null;
  }

  /** Null removes a mark. */
  mark(changes: Readonly<Record<string, string | null>>): void {
    for (const [key, value] of Object.entries(changes)) {
      if (value === null) delete this.progress.marks[key];
      else this.progress.marks[key] = value;
    }
  }

  /** Takes the import over from the last run. Fails if the record has moved on since `load`. */
  async claim(): Promise<void> {
    if (!this.isNew && this.#savedBy !== this.#run) await this.#write(this.stage);
  }

  /** Whether the cluster says that a later run is in charge. False if it cannot be reached. */
  isTakenOver(): Promise<boolean> {
    return this.#api.get(`/kith${this.path}/import`).then(
      ({ run }) => run !== this.#run,
      (error: unknown) => error instanceof ApiError && error.status === 409,
    );
  }

  /** Writes nothing if nothing changed, because the ledger keeps every write. */
  async save(stage: ImportStage = this.stage): Promise<void> {
    if (JSON.stringify(this.#body(stage)) !== this.#saved) await this.#write(stage);
  }

  async #write(stage: ImportStage): Promise<void> {
    const body = this.#body(stage);
    await this.#api.put(`/kith${this.path}/import`, { ...body, run: this.#run, replaces: this.#savedBy });
    this.stage = stage;
    this.#savedBy = this.#run;
    this.#saved = JSON.stringify(body);
  }

  #body(stage: ImportStage): BodyAt<'PUT', '/kith/apps/:app/import'> {
    const { source, addons, progress } = this;
    return { source, stage, addons, progress: JSON.stringify(progress) };
  }
}
