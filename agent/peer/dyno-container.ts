import type { DynoSpec } from '../../src/interfaces/runtime.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { containerFilesOf, containerRulesOf } from '../../src/ledger/containers/container-of.ts';
import { fileKey } from '../../src/ledger/containers/container-types.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import type { View } from '../../src/ledger/view.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';
import { otherPorts } from '../../src/ledger/traffic/web-ports-of.ts';

type Part = Pick<DynoSpec, 'container' | 'otherPorts'>;

/** A dyno's container settings and decrypted files. */
export function dynoContainer(app: App, type: string, slug: SlugRef, keys: DataKeys): Part {
  const rules = containerRulesOf(app, type, slug);
  if (rules === null) return {};
  const files = [...containerFilesOf(app, type, slug)].map(([path, file]) => ({
    ...file,
    path,
    content: Buffer.from(keys.open(app.id, fileKey(path), file.content), 'base64'),
  }));
  const others = type === 'web' ? otherPorts(app.routing) : [];
  return { ...(others.length > 0 && { otherPorts: others }), container: { ...rules, files } };
}

/** Reads the view instead of the slot, so that no dyno starts with a revoked permission. */
export function slotContainer(slot: WantedSlot, view: View, keys: DataKeys): Part {
  const app = view.apps.get(slot.app);
  const slug = app?.releases.get(slot.release)?.slug ?? null;
  return app === undefined || slug === null ? {} : dynoContainer(app, slot.type, slug, keys);
}
