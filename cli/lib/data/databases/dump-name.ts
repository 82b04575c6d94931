import { addonNameOf } from '../../../../src/api/addons/addon-name.ts';
import type { AddonId } from '../../../../src/ids.ts';

/** A site must not choose a local file. So its add-on's name counts only if the user typed it, or Kith would generate it. */
export function dumpNameAtSite(
  { id, name }: { readonly id: string; readonly name: string },
  typed: string | undefined,
  service: string,
): string {
  return name === typed ? name : addonNameOf(service, id as AddonId);
}
