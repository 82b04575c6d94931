/** Above the uids that systems and container managers allocate (up to 1,878,982,655), and below 2^31. */
const UID_FIRST = 1_900_000_000;
const UIDS = 65_536;

/** Owner of unpacked slugs when the agent is root: it owns nothing else and runs nothing but tar. */
export const SLUG_UID = UID_FIRST - 1;

export function isDynoUid(uid: number): boolean {
  return uid >= UID_FIRST && uid < UID_FIRST + UIDS;
}

/** The argv prefix with which root runs a command as `uid`. Empty for null. */
export function changeUser(
  uid: number | null,
  more: readonly string[] = [],
  groups: readonly string[] = [],
): string[] {
  if (uid === null) return [];
  const ids = [
    '--reuid',
    String(uid),
    '--regid',
    String(uid),
    groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`,
  ];
  return ['/usr/bin/setpriv', ...ids, '--inh-caps=-all', ...more, '--'];
}

/** Allocates one uid per dyno when the agent is root. No accounts are created. */
export class Users {
  #next = Math.floor(Math.random() * UIDS);

  take(taken: ReadonlySet<number>): number {
    let uid: number;
    do {
      uid = UID_FIRST + this.#next;
      this.#next = (this.#next + 1) % UIDS;
    } while (taken.has(uid));
    return uid;
  }
}
