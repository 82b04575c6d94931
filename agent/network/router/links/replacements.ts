import type { AppId, DynoId } from '../../../../src/ids.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';

const REMEMBERED_MAX = 2_000;

/**
 * Remembers which slot each local web dyno had. A router whose agent is stopped does not learn of deploys, and keeps
 * asking for the dynos that they replaced.
 */
export class Replacements {
  /** Least recently changed first. */
  readonly #slots = new Map<DynoId, { readonly app: AppId; readonly name: string }>();
  #apps: RouteTable['apps'] = {};

  follow({ apps }: RouteTable): void {
    const before = this.#apps;
    if (apps === before) return;
    this.#apps = apps;
    for (const route of Object.values(apps)) {
      const { app } = route;
      if (before[app] === route) continue;
      for (const { dyno, name } of [...(before[app]?.up ?? []), ...route.up].filter(({ local }) => local)) {
        this.#slots.delete(dyno);
        this.#slots.set(dyno, { app, name });
      }
    }
    const excess = Math.max(0, this.#slots.size - REMEMBERED_MAX);
    for (const dyno of this.#slots.keys().take(excess)) this.#slots.delete(dyno);
  }

  /** The local dyno that now has the same app and name, so the other router's log line stays true. */
  of(dyno: DynoId): DynoId | null {
    const slot = this.#slots.get(dyno);
    if (slot === undefined) return null;
    return this.#apps[slot.app]?.up.find(({ local, name }) => local && name === slot.name)?.dyno ?? null;
  }
}
