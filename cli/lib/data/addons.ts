import type { AddonResource } from '../../../src/api/addons/addon.ts';
import { ApiError, UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { Client } from '../api/client.ts';
import { poll } from '../api/poll.ts';
import type { World } from '../line/world.ts';

/** Providers can take up to twelve hours, but nobody waits that long at a terminal. */
export const WAIT_MS = 60 * 60_000;

/** Resolves an add-on by any of its names, within `app` if given. */
export async function findAddon(api: Client, name: string, app: string | null): Promise<AddonResource> {
  const found = await api.post('/actions/addons/resolve', { addon: name, app });
  const [only] = found;
  if (only !== undefined && found.length === 1) return only;
  throw new UsageError(
    `"${name}" is ambiguous: it could be ${found.map((addon) => addon.name).join(' or ')}`,
    'Use the full add-on name',
  );
}

/** Resolves a command's argument. A full name or `APP::NAME` works in any folder, even in another app's. */
export async function namedAddon(
  context: Pick<Context, 'api' | 'app'> & {
    readonly flags: Readonly<Record<'app' | 'remote', string | undefined>>;
  },
  name: string,
): Promise<AddonResource> {
  const { api, flags } = context;
  try {
    return await findAddon(api, name, flags.app ?? null);
  } catch (error) {
    if (flags.app !== undefined || !(error instanceof ApiError && error.status === 404)) throw error;
    const app = await context.app().catch((noApp: unknown) => {
      throw noApp instanceof UsageError && flags.remote === undefined ? error : noApp;
    });
    return findAddon(api, name, app);
  }
}

export function addonPath({ app, id }: AddonResource): `/apps/${string}/addons/${string}` {
  return `/apps/${encodeURIComponent(app.id)}/addons/${id}`;
}

/**
 * Parses the provider options after `--`: `--fork blog --fast` becomes `{fork: 'blog', fast: 'true'}`.
 * @throws UsageError if a word is neither an option nor its value
 */
export function parseOptions(words: readonly string[]): Readonly<Record<string, string>> {
  const options: Record<string, string> = {};
  for (let at = 0; at < words.length; at += 1) {
    const [, name, inline] = /^--([A-Za-z][\w-]*)(?:=(.*))?$/s.exec(words[at] ?? '') ?? [];
    if (name === undefined) {
      throw new UsageError(`Invalid provider option "${words[at]}"`, 'Write options as -- --name value');
    }
    const next = words[at + 1];
    const isFlag = inline === undefined && (next === undefined || next.startsWith('--'));
    options[name] = inline ?? (isFlag || next === undefined ? 'true' : next);
    if (inline === undefined && !isFlag) at += 1;
  }
  return options;
}

/** Formats a monthly price: `$5/month` or `free`. */
export function formatPrice(cents: number): string {
  if (cents === 0) return 'free';
  return `$${cents % 100 === 0 ? cents / 100 : (cents / 100).toFixed(2)}/month`;
}

/** Waits until provisioning succeeds or fails. */
export function untilProvisioned(api: Client, world: World, addon: AddonResource): Promise<AddonResource> {
  return poll(() => api.get(addonPath(addon)), {
    until: ({ state }) => state !== 'provisioning',
    everyMs: world.pollMs,
    withinMs: WAIT_MS,
    lateMessage: `"${addon.name}" is not provisioned after an hour`,
    hint: 'The provider is still working on it. Check `kith addons:info ADDON`',
  });
}
