import type { AddonResource } from '../../api/addons/addon.ts';
import type { Privilege } from '../../ledger/containers/privileges.ts';
import type { SetupReader, Target } from './setup-types.ts';

/** An error response, as the CLI's client and the agent's both throw it. */
export type Refusal = Error & { readonly status: number; readonly hint?: string | undefined };

/** Half an hour, at one look a second. */
const LOOKS_MAX = 1_800;

export function isRefusal(error: unknown): error is Refusal {
  return error instanceof Error && 'status' in error && typeof error.status === 'number';
}

/** Turns the refusals with these statuses into null. */
export function unless<T>(statuses: readonly number[], request: Promise<T>): Promise<T | null> {
  return request.catch((error: unknown) => {
    if (isRefusal(error) && statuses.includes(error.status)) return null;
    throw error;
  });
}

export function appPath(app: string): `/apps/${string}` {
  return `/apps/${encodeURIComponent(app)}`;
}

export function kithPath(app: string): `/kith/apps/${string}` {
  return `/kith/apps/${encodeURIComponent(app)}`;
}

/** The add-ons that an app owns, and then those that other apps have attached to it. */
export async function usedAddons(api: SetupReader, app: string): Promise<readonly AddonResource[]> {
  const addons = [...(await api.get(`${appPath(app)}/addons`))];
  for (const { addon } of await api.get(`${appPath(app)}/addon-attachments`))
    if (!addons.some(({ id }) => id === addon.id)) addons.push(await api.get(`/addons/${addon.id}`));
  return addons;
}

/** An app that is destroyed, or hidden from the user, keeps its id. */
export function withAppNames(api: SetupReader, privileges: readonly Privilege[]): Promise<Privilege[]> {
  return Promise.all(
    privileges.map(async (each) => {
      if (each.kind !== 'network_of') return each;
      return { ...each, app: (await unless([403, 404], api.get(appPath(each.app))))?.name ?? each.app };
    }),
  );
}

/** The first result that is not null, or null if none comes in time. */
export async function lookUntil<T>({ pause }: Target, look: () => Promise<T | null>): Promise<T | null> {
  for (let looks = 0; looks < LOOKS_MAX; looks += 1) {
    const found = await look();
    if (found !== null) return found;
    await pause();
  }
  return null;
}
