import type { CatalogueEntryResource } from '../install.ts';
import type { FoundProject } from '../projects/find-projects.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import { fingerprint } from '../../lib/settings/compose-marker.ts';

/** What an installation's kept files say. */
export type InstalledEntry = { readonly version: string; readonly isEdited: boolean };

/** Leaves out the entry's description and comments, which change nothing in an installation. */
export function entryVersion(text: string): string {
  return fingerprint(
    text
      .replace(/^x-kith:\n(?: .*\n)*/m, '')
      .split('\n')
      .filter((line) => !/^\s*(?:#|$)/.test(line)),
  );
}

/** @param installed null before format 15. Only the tags can be compared then */
export function hasEntryChanged(
  { services }: Pick<FoundProject, 'services'>,
  installed: InstalledEntry | null,
  entry: Pick<CatalogueEntryResource, 'version' | 'images'>,
): boolean {
  if (installed !== null && installed.version !== entry.version) return true;
  // A repeated install keeps the new file together with the old images.
  return (
    installed?.isEdited !== true &&
    services.some(({ service, app, images }) => {
      const running = runningImage(app)?.origin.image ?? '';
      // An image that the user has chosen stays. A mirror changes only the start of a name.
      return (
        images.includes(running) &&
        running.split('/').at(-1) !== (entry.images[service] ?? running).split('/').at(-1)
      );
    })
  );
}
