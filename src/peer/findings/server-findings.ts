import { peerRef } from '../../api/peer-names.ts';
import { damageProblems, outageHint, outageTitle } from '../../api/servers/doctor-servers.ts';
import { ENGINE_NAMES } from '../../api/servers/engines.ts';
import { isScaledToZero } from '../../api/servers/server-status.ts';
import type { WatchedServer } from '../../api/servers/watched-servers.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { bad, DOWN_MS, EXPECTED_MS, good, unclear, type Finding } from '../../notifications/finding.ts';

/** Longer than a reboot, and than building the follower of a modest database elsewhere. */
const UNPROTECTED_MS = 10 * 60_000;

/** Whether a database server is up, and whether it still has the follower that it once had. */
export function serverFindings(server: WatchedServer): readonly Finding[] {
  if (isScaledToZero(server)) return [];
  const wasProtected = server.status.follows && server.volume.roles !== undefined;
  return [
    outageFinding(server),
    ...(wasProtected ? [protectionFinding(server)] : []),
    ...damageFindings(server),
  ];
}

/** The latest change of primary, unless it was planned. */
export function promotionFindings(view: View, app: App): readonly Finding[] {
  return [...app.volumes.values()].flatMap(({ roles, replication }): readonly Finding[] => {
    if (replication === undefined || (roles?.cause !== 'failover' && roles?.cause !== 'forced')) return [];
    const { title, topic } = ENGINE_NAMES[replication.engine];
    const { name } = peerRef(view, roles.primary.peer);
    const notice =
      roles.cause === 'failover'
        ? {
            event: 'database.failover',
            title: `The ${title} server failed over to "${name}"`,
            text: `Its follower took over. See \`kith ${topic}:info -a ${app.name}\``,
          }
        : {
            event: 'database.forced',
            title: `The ${title} server was forced to go on with the copy on "${name}"`,
            text: 'The other copy may have writes that this one lacks, so its host keeps it. Once that host is back, `kith doctor` shows where',
          };
    return [{ subject: `promotion/${roles.founder}/${roles.term}/${roles.epoch}`, state: 'once', notice }];
  });
}

function outageFinding(server: WatchedServer): Finding {
  const { app, engine, volume, status } = server;
  const subject = `database/${app.id}`;
  if (app.maintenance) return unclear(subject);
  if (status.accepts_writes)
    return good(subject, 'database.up', `The ${ENGINE_NAMES[engine].title} server is back`);
  const isCopied = (volume.hold !== null || !volume.ready) && status.primary.state !== 'unreachable';
  return bad(subject, isCopied ? EXPECTED_MS : DOWN_MS, {
    event: 'database.down',
    title: outageTitle(server),
    text: `${status.why_down}. ${outageHint(server)}`,
  });
}

function damageFindings(server: WatchedServer): readonly Finding[] {
  const { engine, volume, status } = server;
  const title = `The ${ENGINE_NAMES[engine].title} server has damaged data on "${status.primary.peer.name}"`;
  return damageProblems(server).map(({ hint }) => ({
    subject: `damage/${volume.place.copy}/${status.epoch}`,
    state: 'once',
    notice: { event: 'database.damaged', title, text: hint },
  }));
}

function protectionFinding({ app, engine, status }: WatchedServer): Finding {
  const subject = `follower/${app.id}`;
  const { title } = ENGINE_NAMES[engine];
  if (!status.accepts_writes && status.follower?.in_sync === true) return unclear(subject);
  if (status.survives !== 'no')
    return good(subject, 'database.protected', `The ${title} server has a follower in sync again`);
  // An outage has its own message, but must not restart the wait: a busy host often looks down for a moment.
  return bad(subject, status.accepts_writes ? UNPROTECTED_MS : Infinity, {
    event: 'database.unprotected',
    title: `The ${title} server would not survive the loss of "${status.primary.peer.name}"`,
    text: `${status.reason}. See \`kith doctor\``,
  });
}
