import type { FolderResource } from '../../../../../src/api/data/folder.ts';
import {
  grantedPaths,
  privilegesOf,
  type Privilege,
  type PrivilegeOf,
} from '../../../../../src/ledger/containers/privileges.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Comparison } from './change.ts';

/** Whether an app already has this access to a folder, which the file names by its name or its path. */
export function holdsFolder(
  privileges: readonly Privilege[],
  wanted: PrivilegeOf<'folder'>,
  folders: readonly FolderResource[],
): boolean {
  const names = folders
    .filter(({ name, hosts }) => name === wanted.name || hosts.some(({ path }) => path === wanted.name))
    .map(({ name }) => name);
  return privilegesOf({ privileges }, 'folder').some(
    ({ name, readonly }) => names.includes(name) && (wanted.readonly || !readonly),
  );
}

/** Without consent, a changed host folder would become a volume, and the app would find its library empty. */
export function mustKeepFolders({ plan, service }: Comparison, privileges: readonly Privilege[]): void {
  const lost = grantedPaths({ privileges }).filter((path) => !grantedPaths(service).includes(path));
  const wish = plan.wishes.find(
    ({ service: name, privilege }) =>
      name === service.service && privilege?.kind === 'folder' && lost.includes(privilege.path),
  );
  if (wish === undefined) return;
  throw new CliError(`The service ${wish.service} now wants to ${wish.text}. Nothing was changed`, {
    hint: 'An admin can add --allow folders',
  });
}
