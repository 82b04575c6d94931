/*
 * Each named volume or folder of a project is one volume of one app, its home. Other services mount it as a share.
 * The home's marker records what the volume stands for, so that later runs find it wherever the file now mounts it.
 */

import { join } from 'node:path/posix';
import type { VolumeResource } from '../../../../../src/api/data/volume.ts';
import { CliError } from '../../../line/cli-error.ts';
import { fingerprint } from '../../../../../src/lib/settings/compose-marker.ts';
import { shortName } from '../../../../../src/lib/names/short-name.ts';
import type { Plan, ServicePlan, Store } from '../plan/plan-types.ts';
import type { LiveApp } from './live-app.ts';
import type { VolumeRecord } from './marker.ts';

export type Home = {
  /** The service and app that own the volume. */
  readonly service: string;
  readonly app: string;
  readonly name: string;
  /** Null for a volume that left the file, but is still part of an outer folder. */
  readonly store: Store | null;
  readonly live: VolumeResource | null;
  readonly record: VolumeRecord | null;
  /** The volumes that are mounted inside this one. They are fixed at its creation, because a later one would hide files. */
  readonly inner: readonly { readonly at: string; readonly home: Home }[];
};

export type Mount = { readonly home: Home; readonly path: string; readonly isReadOnly: boolean };

type Found = { readonly owner: LiveApp; readonly volume: VolumeResource };

export class VolumeHomes {
  readonly #plan: Plan;
  readonly #apps: readonly LiveApp[];
  readonly #isSplit: boolean;
  readonly #byKey = new Map<string, Home>();

  /** @param isSplit gives each service its own volumes */
  constructor(plan: Plan, apps: readonly LiveApp[], isSplit: boolean) {
    this.#plan = plan;
    this.#apps = apps;
    this.#isSplit = isSplit;
  }

  /** Outer mounts come first. */
  mountsOf(service: ServicePlan): readonly Mount[] {
    const mounts = new Map<string, Mount>();
    const add = (mount: Mount): void => {
      mounts.set(mount.path, mount);
      for (const { at, home } of mount.home.inner) {
        const path = join(mount.path, at);
        const isHidden = service.volumes.some(
          (own) => own.path.length > mount.path.length && `${path}/`.startsWith(`${own.path}/`),
        );
        if (!isHidden) add({ ...mount, home, path });
      }
    };
    for (const { key, path, isReadOnly } of service.volumes) {
      const store = this.#store(key);
      if (store !== null) add({ home: this.#homeOf(store, service), path, isReadOnly });
    }
    return [...mounts.values()].sort((a, b) => a.path.split('/').length - b.path.split('/').length);
  }

  #store(key: string | undefined): Store | null {
    return this.#plan.stores.find((store) => store.key === key) ?? null;
  }

  #homeOf(store: Store, user: ServicePlan): Home {
    const id = this.#isSplit ? `${user.service} ${store.key}` : store.key;
    const home = this.#byKey.get(id) ?? this.#choose(store, user);
    this.#byKey.set(id, home);
    return home;
  }

  #choose(store: Store, user: ServicePlan): Home {
    const found = this.#find(store, user);
    if (found !== null) return this.#existing(found, store, user);
    const writer = this.#plan.services.find(({ service }) =>
      store.uses.some((use) => use.service === service && !use.isReadOnly),
    );
    const { service, app } = this.#isSplit ? user : (writer ?? user);
    const inner = this.#plannedInner(store, user);
    const isTaken =
      this.#byKey.values().some((home) => home.app === app && home.name === store.name) ||
      this.#apps.some((live) => live.app === app && live.volumes.some(({ name }) => name === store.name));
    const name = isTaken ? secondName(store) : store.name;
    return { service, app, name, store, live: null, record: null, inner };
  }

  #existing({ owner, volume }: Found, store: Store | null, user: ServicePlan): Home {
    const { app, marker } = owner;
    const record = marker.sources[volume.name] ?? null;
    const inner =
      record === null
        ? this.#plannedInner(store, user)
        : record.inner.flatMap((each) => this.#recorded(each, user));
    return { service: marker.service, app, name: volume.name, store, live: volume, record, inner };
  }

  #plannedInner(store: Store | null, user: ServicePlan): Home['inner'] {
    return (this.#isSplit ? [] : (store?.inner ?? [])).flatMap(({ key, at }) => {
      const inner = this.#store(key);
      return inner === null ? [] : { at, home: this.#homeOf(inner, user) };
    });
  }

  #recorded({ at, service, name }: VolumeRecord['inner'][number], user: ServicePlan): Home['inner'] {
    const owner = this.#apps.find(({ marker }) => marker.service === service);
    const volume = owner?.volumes.find((each) => each.name === name);
    if (owner === undefined || volume === undefined) return [];
    const store = this.#store(owner.marker.sources[name]?.key);
    const home = store === null ? this.#existing({ owner, volume }, null, user) : this.#homeOf(store, user);
    return [{ at, home }];
  }

  #find(store: Store, user: ServicePlan): Found | null {
    const all = this.#apps
      .filter(({ marker }) => !this.#isSplit || marker.service === user.service)
      .flatMap((owner) => owner.volumes.map((volume) => ({ owner, volume })));
    const recorded = all.filter(({ owner, volume }) => owner.marker.sources[volume.name]?.key === store.key);
    const spare = all.filter((found) => this.#isSpare(found));
    const [found = null, second] =
      [
        recorded,
        spare.filter((each) => isInItsPlace(each, store)),
        spare.filter((each) => this.#isNamesake(each, store)),
      ].find(({ length }) => length > 0) ?? [];
    if (found === null || second === undefined) return found;
    throw new CliError(
      `"${found.owner.app}" and "${second.owner.app}" each have a volume for ${store.key}. Nothing was changed`,
      {
        hint: `To keep both, add --split-volumes. To share one, unmount and destroy the other: see \`kith volumes -a ${second.owner.app}\``,
      },
    );
  }

  /** Whether nothing else in the file stands for this volume. */
  #isSpare({ owner, volume }: Found): boolean {
    const isTaken = this.#byKey.values().some(({ live }) => live?.id === volume.id);
    return !isTaken && this.#store(owner.marker.sources[volume.name]?.key) === null;
  }

  /** Finds the volumes of an interrupted run, which have no record yet, and those that the user made beforehand. */
  #isNamesake({ owner: { marker }, volume: { name } }: Found, store: Store): boolean {
    const mayOwn = (candidate: Store): boolean =>
      candidate.uses.some(({ service }) => service === marker.service) ||
      this.#plan.stores.some(
        (outer) => outer.inner.some(({ key }) => key === candidate.key) && mayOwn(outer),
      );
    const names = [store.name, secondName(store)];
    return marker.sources[name] === undefined && names.includes(name) && mayOwn(store);
  }
}

/** A folder's path can differ between computers and users. That must not replace the data that a service has. */
function isInItsPlace({ owner, volume }: Found, { source, uses }: Store): boolean {
  if (!source.startsWith('/') || !volume.name.startsWith('dir')) return false;
  const shares = owner.shares.filter((share) => share.volume?.id === volume.id);
  const paths = [volume.mount, ...shares].map((mount) => mount?.path);
  return uses.some(({ service, path }) => service === owner.marker.service && paths.includes(path));
}

/** For sources with one short name, such as ./data and ~/data. */
function secondName({ name, key }: Store): string {
  return shortName(`${name}-${fingerprint(key).slice(0, 6)}`);
}
