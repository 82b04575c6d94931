import type { BackupResource } from './backup.ts';
import type { CopyResource } from './copy.ts';
import type { OtherCopyResource } from './other-copy-types.ts';

type Listed = CopyResource | OtherCopyResource | (BackupResource & { readonly kind?: undefined });
type Path = `/kith/${`apps/${string}/volume-backups` | 'addon-trash' | 'trash/apps' | 'backups'}/${string}`;

/** Where a client deletes a copy, and what it tells the user first. */
export function deletionOf(copy: Listed): { readonly path: Path; readonly warning: string } {
  return { path: pathOf(copy), warning: warningOf(copy) };
}

/** An app's operators may use the first two routes, while the rest is for admins. */
function pathOf(copy: Listed): Path {
  const { id, kind } = copy;
  if (kind === 'manual' && copy.app !== null) return `/kith/apps/${copy.app.id}/volume-backups/${id}`;
  if (kind === 'trash' || kind === 'stuck') return `/kith/addon-trash/${id}`;
  return kind === 'app' ? `/kith/trash/apps/${copy.apps[0]?.id}` : `/kith/backups/${id}`;
}

function warningOf(copy: Listed): string {
  const { kind, subject } = copy;
  if (kind === 'stuck') return `This permanently deletes all data of ${subject}, and keeps no copy`;
  if (kind === 'trash')
    return `This permanently deletes the last data of ${subject}. If its app is in the trash too, that can return only with an empty database`;
  if (kind === 'app')
    return `This permanently deletes ${subject} from the trash, with its volumes and databases`;
  if (kind === 'point')
    return `This permanently deletes a restore point of ${subject} with its dumps. Its backups of volumes stay until newer ones replace them`;
  if ('summary' in copy)
    return `This permanently deletes a copy of ${subject} (${copy.summary}), whose data may exist nowhere else`;
  return copy.location.startsWith('site:')
    ? `This deletes a backup of ${subject}. Its site keeps the files for another week`
    : `This permanently deletes a backup of ${subject}`;
}
