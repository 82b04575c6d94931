import { isFirstDeploy, namesDatabase, postdeployByHand } from '../../src/deploys/builds/postdeploy.ts';
import type { Addons } from '../../src/interfaces/addons.ts';
import type { Addon } from '../../src/ledger/addons/addon-types.ts';
import { findAddonById, varsOf } from '../../src/ledger/addons/attachments.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { messageOf } from '../../src/errors.ts';
import { visibleText } from '../../src/lib/text/visible-text.ts';

/** Covers a failover. An empty database is counted at once. */
const COUNT_MS = 30_000;

export type DataCounter = Pick<Addons, 'count' | 'settingsOf'>;

type Parts = { readonly addons: DataCounter; readonly localPeer: Pick<LocalPeer, 'view' | 'open'> };

type Deploy = {
  readonly app: App;
  readonly slug: Pick<SlugRef, 'setup'>;
  /** Config vars that arrive with the release. */
  readonly config?: Readonly<Record<string, string>>;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
};

/**
 * Whether this deploy must leave out the postdeploy script, which may reset a database. Call it just before the release:
 * data can arrive during a build, and the migrations of a release command add rows of their own.
 */
export async function mustSpareData(parts: Parts, deploy: Deploy): Promise<boolean> {
  const { app, slug, print } = deploy;
  const script = slug.setup?.postdeploy ?? null;
  // A setup asks for the script.
  if (script === null || app.setup?.settled === null || !isFirstDeploy(app)) return false;
  const reason = await whyAtRisk(parts, deploy);
  if (reason === null) return false;
  print(` !     Skipping the postdeploy script of app.json, because ${visibleText(reason)}`);
  print(
    ` !     Such a script can erase data. If this one is safe, run: ${visibleText(postdeployByHand(app, script))}`,
  );
  return true;
}

async function whyAtRisk(
  { addons, localPeer }: Parts,
  { app, config = {}, signal }: Deploy,
): Promise<string | null> {
  const vars = new Map<string, string>();
  for (const [key, { value }] of app.config)
    if (value !== null) vars.set(key, localPeer.open(app.id, key, value));
  for (const attachment of app.attachments.values()) {
    const addon = findAddonById(localPeer.view(), attachment.addon);
    // Only the built-in providers let Kith look inside.
    if (addon === null || addons.settingsOf(addon.service) === null) continue;
    const reason = await whyNotEmpty(addons, addon, signal);
    if (reason !== null) return reason;
    for (const { name } of varsOf(addon, [attachment])) vars.delete(name);
  }
  const other = [...vars, ...Object.entries(config)].find(([key, value]) => namesDatabase(key, value));
  return other === undefined ? null : `Kith cannot tell whether the database at ${other[0]} is empty`;
}

async function whyNotEmpty(addons: DataCounter, addon: Addon, signal: AbortSignal): Promise<string | null> {
  if (addon.state === 'provisioning') return addon.from === null ? null : `"${addon.name}" is being restored`;
  try {
    const counts = await addons.count(addon, AbortSignal.any([signal, AbortSignal.timeout(COUNT_MS)]));
    return Object.values(counts).some((count) => count > 0) ? `"${addon.name}" already has data` : null;
  } catch (error) {
    signal.throwIfAborted();
    return `Kith cannot tell whether "${addon.name}" is empty: ${messageOf(error)}`;
  }
}
