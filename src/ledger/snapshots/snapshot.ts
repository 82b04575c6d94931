/*
 * A snapshot holds a `Ledger` as records, so that a start need not fold old ops and history need not be in memory.
 *
 * Loading reads only the "parts": each app's registers, each log's head, and each field of the cluster's state. Entries
 * of a `LayeredMap`, such as releases, are read when someone asks for them. Saving writes only what changed.
 *
 * Records are overwritten in place. Ops must therefore be applied only to the ledger that was saved last, or to its
 * successors. An older view stays readable, but a lookup in its history may give a newer answer. Two
 * lookups may return different objects, so compare releases by id.
 */

import type { AppId } from '../../ids.ts';
import { toApp, type AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import type { AuthorLog } from '../author-log.ts';
import { toView, type Fold, type FoldState } from '../fold-state.ts';
import type { Hlc } from '../hlc.ts';
import type { Ledger } from '../ledger.ts';
import { mustRead, type Records } from './records.ts';
import { Section } from './section.ts';
import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import { keptOf } from '../apps/trash/ended-apps.ts';

const ROOT = 'root';

type Kind = 'app' | 'log' | 'state' | 'fold';
type Root = {
  readonly version: string;
  readonly hlc: Hlc;
  readonly waiting: number;
  readonly parts: readonly (readonly [Kind, string])[];
};

/** Whether a record is an entry of history, which rarely changes, and not part of the current state. */
export function isHistory(key: string): boolean {
  return key !== ROOT && !key.startsWith('part/');
}

export class LedgerSnapshot {
  readonly #records: Records;
  readonly #version: string;
  readonly #sections = new Map<string, Section>();
  /** The value of each part as last saved or loaded. */
  readonly #saved = new Map<string, unknown>();

  /** @param version identifies the code that folds ops. Other code may derive another state from them */
  constructor(records: Records, version: string) {
    this.#records = records;
    this.#version = version;
  }

  /**
   * Returns null if there is no snapshot of this version. Stranded ops are not saved, and must be added again.
   * @throws SnapshotDamage
   */
  load(): Ledger | null {
    const root = JSON.parse(this.#records.get(ROOT) ?? 'null') as Root | null;
    if (root?.version !== this.#version) return null;
    const partsOf = (wanted: Kind): [string, unknown][] =>
      root.parts
        .filter(([kind]) => kind === wanted)
        .map(([kind, name]) => [name, this.#loadPart(kind, name)]);
    const apps = ChunkedMap.from(partsOf('app') as [AppId, AppState][]);
    const unshown = { ...(Object.fromEntries(partsOf('state')) as Omit<FoldState, 'apps' | 'shown'>), apps };
    const state = { ...unshown, shown: showApps(unshown) };
    const rest = Object.fromEntries(partsOf('fold')) as Omit<Fold, 'state' | 'view'>;
    const view = toView(
      state,
      rest.membership,
      { known: rest.graph.known.size, waiting: root.waiting },
      null,
    );
    const logs = new Map(partsOf('log') as [string, AuthorLog][]);
    return { logs, fold: { ...rest, state, view }, hlc: root.hlc, stranded: [] };
  }

  /** Does part of the next `save` early, to shorten its pause. The records are consistent only after that `save`. */
  saveApp({ graph, state }: Fold, id: AppId): void {
    // Saving the graph ends refolding in memory, which would leave the records of undone ops behind.
    if (graph.known.base === null) this.#savePart('fold', 'graph', graph);
    this.#savePart('app', id, state.apps.get(id));
  }

  save({ logs, fold, hlc }: Ledger): void {
    const { view, state, ...rest } = fold;
    const { apps, shown: _shown, ...cluster } = state;
    const parts: [Kind, string][] = [];
    const saveAll = (kind: Kind, values: Iterable<readonly [string, unknown]>): void => {
      for (const [name, value] of values) {
        this.#savePart(kind, name, value);
        parts.push([kind, name]);
      }
    };
    saveAll('fold', Object.entries(rest));
    saveAll('app', apps);
    saveAll('log', logs);
    saveAll('state', Object.entries(cluster));
    const root: Root = { version: this.#version, hlc, waiting: view.waiting, parts };
    this.#records.set(ROOT, JSON.stringify(root));
  }

  #savePart(kind: Kind, name: string, value: unknown): void {
    const key = `part/${kind}/${name}`;
    if (this.#saved.has(key) && this.#saved.get(key) === value) return;
    // This leaves out the blank fields that the remains of an app inherit.
    const own = kind === 'app' ? { ...(value as AppState) } : value;
    this.#records.set(key, this.#section(kind, name).encode({ [name]: own }));
    this.#saved.set(key, value);
  }

  #loadPart(kind: Kind, name: string): unknown {
    const key = `part/${kind}/${name}`;
    const fields = this.#section(kind, name).decode(mustRead(this.#records, key)) as Record<string, unknown>;
    const value = kind === 'app' ? keptOf(fields[name] as AppState) : fields[name];
    this.#saved.set(key, value);
    return value;
  }

  #section(kind: Kind, part: string): Section {
    const name = kind === 'app' || kind === 'log' ? `${kind}/${part}` : kind;
    const section = this.#sections.get(name) ?? new Section(this.#records, name);
    this.#sections.set(name, section);
    return section;
  }
}

function showApps({ apps, names, addonNames, ports }: Omit<FoldState, 'shown'>): ReadonlyMap<AppId, App> {
  const nameOf = new Map([...names].map(([name, id]) => [id, name]));
  const shown = new Map<AppId, App>();
  for (const [id, state] of apps) {
    const name = nameOf.get(id) ?? state.name[0]?.value;
    const app = name === undefined ? null : toApp(state, name, addonNames, ports.ofApp.get(id));
    if (app !== null) shown.set(id, app);
  }
  return ChunkedMap.from(shown);
}
