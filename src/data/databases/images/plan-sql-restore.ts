/* A server's files hold its accounts, so they work only with the vars of their own app. Any other server gets SQL. */
import { PlatformError } from '../../../errors.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { currentSlug } from '../../../ledger/releases/current-release.ts';
import type { OwnedVolume } from '../../../ledger/volumes/tied-volumes.ts';
import { ENGINES } from '../../../lib/databases/engines.ts';
import {
  type ImageEngine,
  type ImageServer,
  imageServersOf,
  isSameLogin,
  plannedServerOf,
  type Unseal,
} from '../../../lib/databases/image-servers.ts';

export type RestorePlan =
  | { readonly tag: 'files'; readonly warnings: readonly string[] }
  /** Without a `source`, only the copy itself can tell whether its files would work. */
  | { readonly tag: 'sql'; readonly server: ImageServer; readonly source: ImageServer | null };

export const FILES_HINT = 'To restore the files with their own users and passwords, add --files';
const FILES: RestorePlan = { tag: 'files', warnings: [] };

/** The server whose data is in a volume. */
export function serverOn({ app, volume }: OwnedVolume, unseal: (app: App) => Unseal): ImageServer | null {
  return imageServersOf(app, unseal(app)).find((server) => server.volume?.id === volume.id) ?? null;
}

/**
 * Decides how to replace a whole volume with a copy that may come from another app.
 * @param from the volume that was copied. Null if it is unknown, as for an upload
 * @throws PlatformError if neither files nor SQL would work
 */
export function planRestore(
  from: OwnedVolume | null,
  into: OwnedVolume,
  unseal: (app: App) => Unseal,
): RestorePlan {
  const source = from === null ? null : serverOn(from, unseal);
  const server = serverOn(into, unseal);
  if (server !== null) {
    if (source !== null) mustHaveEngine(into.app, server, source.engine);
    return source !== null && isSameLogin(source.login, server.login)
      ? FILES
      : { tag: 'sql', server, source };
  }
  if (currentSlug(into.app) !== null) return FILES;
  const planned = plannedServerOf(into.app, unseal(into.app));
  if (source === null) {
    const isOfOtherProgram = from !== null && currentSlug(from.app) !== null;
    return planned === null || isOfOtherProgram
      ? FILES
      : { tag: 'files', warnings: [passwordWarning(into.app)] };
  }
  if (planned !== null && isSameLogin(source.login, planned.login)) return FILES;
  throw new PlatformError(
    'conflict',
    `Cannot load the database into "${into.app.name}": that app has no server yet. Nothing was changed`,
    { hint: `Deploy its ${ENGINES[source.engine].title} server, and repeat this command. ${FILES_HINT}` },
  );
}

export function passwordWarning({ name }: App): string {
  return `A database server's files keep their users and passwords, so the config vars of "${name}" must match them. If they differ, repeat this restore once its server runs`;
}

export function mustHaveEngine(app: App, server: ImageServer, engine: ImageEngine): void {
  if (server.engine === engine) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot load ${ENGINES[engine].title} data into "${app.name}", which runs ${ENGINES[server.engine].title}. Nothing was changed`,
    { hint: `Choose another backup, or another app. ${FILES_HINT}` },
  );
}

/** Several databases may have a table of the same name. */
export function mustKnowDatabase(copied: readonly string[], main: string | null): void {
  if (copied.length <= 1 || (main !== null && copied.includes(main))) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot tell which of the backup's databases has the table: it has ${copied.join(', ')}. Nothing was changed`,
    {
      hint: 'Get one with `kith backups:download ID --sql --database NAME`, and load the table from that file',
    },
  );
}

export type DatabaseNames = {
  /** Those of the copy that have tables, and its main one if that is known. */
  readonly copied: readonly string[];
  readonly copiedMain: string | null;
  /** All of the running server, and its main one. */
  readonly present: readonly string[];
  readonly main: string | null;
};

/** Pairs each database of a copy with its target. The main one comes first and takes the target's name. Others keep theirs. */
export function pairDatabases({
  copied,
  copiedMain,
  present,
  main,
}: DatabaseNames): readonly (readonly [from: string, to: string])[] {
  const [only] = copied.length === 1 ? copied.filter((name) => !present.includes(name)) : [];
  const first = copiedMain ?? only ?? main;
  const pairs = copied
    .toSorted((a, b) => Number(b === first) - Number(a === first))
    .map((name) => [name, name === first ? (main ?? name) : name] as const);
  const targets = new Set(pairs.map(([, to]) => to));
  const isMainUnknown =
    copiedMain === null && main !== null && !copied.some((name) => present.includes(name));
  if (pairs.length > 0 && targets.size === pairs.length && !(isMainUnknown && pairs.length > 1)) return pairs;
  throw new PlatformError(
    'invalid_params',
    pairs.length === 0
      ? 'The backup has no tables. Nothing was changed'
      : `Cannot tell which of the backup's databases belongs into "${main}": it has ${copied.join(', ')}. Nothing was changed`,
    {
      hint: `${pairs.length === 0 ? 'Choose another backup' : 'Get one with `kith backups:download ID --sql --database NAME`, and load that file'}. ${FILES_HINT}`,
    },
  );
}
