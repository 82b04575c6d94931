import { namePasses } from '../people/describe-passes.ts';
import type { StolenHostResource, TheftReportResource } from './thefts.ts';

export function describeTheft(host: string): string {
  return `This permanently removes ${host}, ends every token and password that was issued through it, and replaces the cluster's keys, certificates and database passwords. Its volumes return from their copies or backups`;
}

export function theftNotes({ host, ended, absent_hosts: absent }: TheftReportResource): readonly string[] {
  return [
    ...(ended.length > 0 ? [`Revoked ${namePasses(ended)}`] : []),
    ...(ended.some(({ type }) => type === 'password' || type === 'passkey')
      ? [
          'Sign in with `kith dashboard`. Under Account, set a password that you have never used. Under People, give other users a reset link',
        ]
      : []),
    ...absent.map(
      (name) =>
        `"${name}" is not reachable. It trusts "${host.name}" until it connects to another host. If the thief can reach it, remove it too`,
    ),
  ];
}

/** What an interrupted removal has left undone. */
export function unfinishedNote({ name, has_access: hasAccess, volumes }: StolenHostResource): string | null {
  if (hasAccess) return `A token of the stolen host "${name}" still works`;
  return volumes.length > 0 ? `The stolen host "${name}" had volumes that are not recovered` : null;
}
