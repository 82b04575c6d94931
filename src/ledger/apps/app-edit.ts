import type { LayeredEdit } from '../layered-map.ts';
import { ReleaseEdit } from '../releases/fold-release.ts';
import type { AppState } from './app-state.ts';

/** The fields of `AppState` that are maps, except the histories, which only grow. */
type Shelf = {
  [Field in keyof AppState]: AppState[Field] extends ReadonlyMap<string, unknown> ? Field : never;
}[Exclude<keyof AppState, 'ended' | 'builds' | 'uploads' | 'removedTags' | 'importedReleases'>];
type KeyOn<Field extends Shelf> = AppState[Field] extends ReadonlyMap<infer Key, unknown> ? Key : never;
type ValueOn<Field extends Shelf> = AppState[Field] extends ReadonlyMap<infer _, infer Value> ? Value : never;

/** One batch's changes to one app. Each map is copied once, on the batch's first write to it. */
export class AppEdit {
  /** Whether the app's claim to a name may have changed. */
  hasNewName = false;
  /** Whether an add-on may have claimed or released a name. */
  hasNewAddonNames = false;
  /** Whether an internal port may have been opened or closed. */
  hasNewPorts = false;

  readonly #state: { -readonly [Field in keyof AppState]: AppState[Field] };
  readonly #copied = new Set<Shelf>();
  #builds: LayeredEdit<string, Value<AppState['builds']>> | null = null;
  #releases: ReleaseEdit | null = null;

  constructor(base: AppState) {
    this.#state = { ...base };
  }

  /** The app's state so far, without its builds and releases. */
  get state(): Omit<AppState, 'builds' | 'releases'> {
    return this.#state;
  }

  get builds(): LayeredEdit<string, Value<AppState['builds']>> {
    return (this.#builds ??= this.#state.builds.edit());
  }

  get releases(): ReleaseEdit {
    return (this.#releases ??= new ReleaseEdit(this.#state.releases));
  }

  set(fields: Partial<Omit<AppState, 'builds' | 'releases'>>): void {
    Object.assign(this.#state, fields);
  }

  /** Updates one entry in one of the app's maps. */
  change<Field extends Shelf>(
    field: Field,
    key: KeyOn<Field>,
    next: (before: ValueOn<Field> | undefined) => ValueOn<Field>,
  ): void {
    const held = this.#state[field] as unknown as Map<KeyOn<Field>, ValueOn<Field>>;
    const map = this.#copied.has(field) ? held : new Map(held);
    map.set(key, next(map.get(key)));
    this.#copied.add(field);
    Object.assign(this.#state, { [field]: map });
  }

  done(): AppState {
    return {
      ...this.#state,
      builds: this.#builds?.done() ?? this.#state.builds,
      releases: this.#releases?.done() ?? this.#state.releases,
    };
  }
}

type Value<T> = T extends ReadonlyMap<infer _, infer Found> ? Found : never;
