/*
 * The logs of an app at its sites, for the office's log drains.
 *
 * 1. The order names the apps that have a log drain at the office.
 * 2. Each host of the site packs its own lines of those apps into batches on disk (send-log.ts, kept-lines.ts).
 * 3. While the site has contact, the host sends them, oldest first. A batch stays until the office confirms it.
 * 4. The office adds the lines to its own log of the app (receive-logs.ts).
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { linksOf } from '../../../src/ledger/sites/links.ts';
import { localAppOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import { logsPart } from '../../../src/sites/logs/log-service.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { receiveLogs, type ReceiveParts } from './receive-logs.ts';
import { sendLog, type SendParts, type WantedLog } from './send-log.ts';

const RETRY_MS = 60_000;

export type SiteLogsParts = ReceiveParts &
  Omit<SendParts, 'self'> & {
    readonly localPeer: LocalPeer;
    readonly dir: { readonly path: string };
  };

export function openSiteLogs(parts: SiteLogsParts): void {
  const { chores, view, localPeer } = parts;
  receiveLogs(parts);
  /** The logs whose sending has stopped, by folder. */
  const stopped = new Map<string, WantedLog>();
  chores.keepEach({
    name: 'keep log lines for the office',
    watch: () => [view()],
    due: () => wantedLogs(parts),
    // Ids, because a new name must not start a second writer in the same folder.
    workOf: ({ app, site }) => `keep the log lines of app ${app} for the office of site ${site}`,
    cancels: true,
    untilNotDue: true,
    retry: { firstMs: 3_000, maxMs: RETRY_MS },
    steadyMs: RETRY_MS,
    withinMs: UNTIL_STUCK,
    run: (wanted, signal) => {
      stopped.delete(wanted.dir);
      const sending = sendLog({ ...parts, self: localPeer.self }, wanted, signal);
      return sending.finally(() => {
        stopped.set(wanted.dir, wanted);
        removing.wake();
      });
    },
  });
  const removing = chores.keepEach({
    name: 'remove log lines that the office no longer wants',
    due: () => stopped.values().filter(({ dir }) => wantedLogs(parts).every((each) => each.dir !== dir)),
    workOf: ({ app }) => `remove the kept log lines of app ${app}`,
    withinMs: UNTIL_STUCK,
    run: ({ dir }) => rm(dir, { recursive: true, force: true }).then(() => stopped.delete(dir)),
  });
}

function wantedLogs({ view, siteLinks, dir }: SiteLogsParts): readonly WantedLog[] {
  return linksOf(view()).flatMap(({ id: site }) =>
    (siteLinks.orderOf(site, logsPart) ?? []).flatMap((atOffice) => {
      const app = localAppOf(view(), { id: site }, atOffice as AppId)?.id;
      return app === undefined
        ? []
        : { site, app, atOffice, dir: join(dir.path, 'site-logs', `${site}.${app}`) };
    }),
  );
}
