/** uid and gid of all container dynos: the stack's `dyno` user. Hosts do not normally assign this id. */
export const DYNO_UID = 61_000;

/** Whether an image's `USER` means root. An image without one runs as root. */
export function isRootUser(user: string): boolean {
  return /^(root|[+-]?0+)?(:|$)/.test(user);
}

export type Owner = { readonly uid: number; readonly gid: number };

/** Resolves `USER[:GROUP]` with an image's /etc/passwd and /etc/group, as Docker does. Null if a name is unknown. */
export function resolveUser(text: string, passwd: string, groups: string): Owner | null {
  const [user = '', group = ''] = text.split(':');
  const account = rowOf(passwd, user);
  const uid = numberOf(user) ?? numberOf(account?.[2]);
  const gid =
    group === '' ? (numberOf(account?.[3]) ?? 0) : (numberOf(group) ?? numberOf(rowOf(groups, group)?.[2]));
  return uid === null || gid === null ? null : { uid, gid };
}

function rowOf(table: string, key: string): readonly string[] | undefined {
  const column = numberOf(key) === null ? 0 : 2;
  return table
    .split('\n')
    .map((line) => line.trim().split(':'))
    .find((row) => row[column] === key);
}

function numberOf(text: string = ''): number | null {
  return /^\d+$/.test(text) ? Number(text) : null;
}
