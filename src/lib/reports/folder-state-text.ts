/* Imports nothing, so that the dashboard can use it without the ledger's parsers. */

const TEXTS = {
  ready: 'is ready',
  unchecked: 'has not been checked yet',
  unlisted: 'has not been added',
  unfilled: 'waits for the restore of its files',
  missing: 'does not exist',
  unmounted: 'is not mounted',
  silent: 'does not respond',
  unreadable: 'cannot be read',
  hidden: "is hidden by the service's sandbox",
  redirected: 'now links to another place',
  file: 'is not a folder',
  reserved: 'belongs to the system or to Kith',
  unreachable: 'cannot be checked',
} as const;

export type FolderState = keyof typeof TEXTS;

/** Continues "The folder". Newer peers may report other states. */
export function stateText(state: string): string {
  return Object.hasOwn(TEXTS, state) ? TEXTS[state as FolderState] : `is ${state}`;
}

export function revealHint(path: string): string {
  return sandboxHint(`ProtectHome=tmpfs and BindPaths=${path}`);
}

export function sandboxHint(settings: string): string {
  return `Run \`sudo systemctl edit kith\` on that host, add ${settings} under [Service], and restart the service`;
}
