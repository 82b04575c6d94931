import type { Problem } from '../../examination.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { FORMAT_WITH_FOLLOWERS } from '../../ledger/format.ts';
import type { View } from '../../ledger/view.ts';
import { olderAgents } from '../dynos/placement-rules.ts';
import { ENGINE_NAMES } from './engines.ts';
import { mayReturnUnaided, planSwitch } from './plan-switch.ts';
import { isScaledToZero } from './server-status.ts';
import type { WatchedServer } from './watched-servers.ts';
import type { Remedy } from '../../reports/remedy.ts';
import { SERVER_TYPE, serverSlug } from '../../databases/servers.ts';

const NAMES_MAX = 10;
/** The versions of `services/redis` (see `outside/server-scripts.ts`) that give Redis no right to replay transactions. */
const LOSSY_SCRIPTS = /^(fe540eba|4819c98b|43969641|b29514df|04f7255f|fab18f09|d65437d8)/;

/** Reports database servers that are down, or would not survive the loss of a host. */
export function serverProblems(
  view: View,
  peers: readonly PeerStatus[],
  servers: readonly WatchedServer[],
): readonly Problem[] {
  const hasOtherHosts = [...view.members.values()].filter(({ state }) => state === 'member').length > 1;
  const ignored = 'database followers, and may send apps to the wrong copy';
  return [
    ...servers.flatMap(damageProblems),
    ...servers.flatMap(scriptProblems),
    ...servers.flatMap((server) => {
      if (!server.status.accepts_writes) return outageProblems(server, peers);
      return hasOtherHosts ? protectionProblems(server) : [];
    }),
    ...(servers.some(({ volume }) => volume.roles !== undefined)
      ? olderAgents(view, peers, ignored, FORMAT_WITH_FOLLOWERS)
      : []),
  ];
}

/** `The PostgreSQL server is down, which affects "blog"` */
export function outageTitle({ engine, users }: WatchedServer): string {
  const names = users.slice(0, NAMES_MAX).map(({ name }) => `"${name}"`);
  const more = users.length > NAMES_MAX ? ` and ${users.length - NAMES_MAX} more` : '';
  const affected = names.length === 0 ? '' : `, which affects ${names.join(', ')}${more}`;
  return `The ${ENGINE_NAMES[engine].title} server is down${affected}`;
}

export function outageHint(server: WatchedServer): string {
  const { app, engine, volume, status } = server;
  if (isScaledToZero(server)) return `Start it with \`kith ps:scale server=1 -a ${app.name}\``;
  const remedy = faultHint(server) ?? `If this lasts, see \`kith logs -a ${app.name}\``;
  const plan = planSwitch(status, null);
  if (status.rejects_writes === true) return remedy;
  if (plan.tag === 'force') {
    const first = mayReturnUnaided(status) ? remedy : 'Start the missing host, which loses nothing';
    return `${first}. To go on with the copy on "${plan.to.name}", run \`kith ${ENGINE_NAMES[engine].topic}:switch\`, which first says what may be lost`;
  }
  if (status.primary.state !== 'unreachable') return remedy;
  return `Start "${status.primary.peer.name}". If it is gone for good, run \`kith volumes:recover ${volume.name} -a ${app.name}\``;
}

function faultHint({ app, status: { primary } }: WatchedServer): string | undefined {
  const resize = `give the server a larger dyno with \`kith ps:type ${SERVER_TYPE}=SIZE -a ${app.name}\``;
  const hints: Readonly<Record<string, string>> = {
    disk: `Free space on "${primary.peer.name}", or check its disk with \`dmesg\``,
    refuses: `See \`kith logs -a ${app.name}\`, then restart it with \`kith ps:restart -a ${app.name}\``,
    too_many_clients: "Make the apps' connection pools smaller, or restart an app that leaks connections",
    memory_full: `Delete keys, or ${resize}`,
  };
  return hints[primary.fault ?? ''];
}

/** Kith does not switch by itself, because nothing may have read the follower's pages yet. */
export function damageProblems({ app, engine, status }: WatchedServer): readonly Problem[] {
  const { title, topic, provider } = ENGINE_NAMES[engine];
  const { primary, follower } = status;
  if (primary.fault !== 'damaged') return [];
  const hasOther = follower !== null && follower.state !== 'empty' && follower.fault !== 'damaged';
  const next = hasOther
    ? `The copy on "${follower.peer.name}" has shown no damage. ${follower.in_sync ? 'Switch' : 'Once it is in sync, switch'} to it with \`kith ${topic}:switch\`, and Kith replaces the damaged one`
    : `There is no whole copy, so restore a backup: see \`kith backups\` and \`kith logs -a ${app.name}\``;
  return [
    {
      id: 'database_damaged',
      severity: 'error',
      message: `The ${title} server has damaged data on "${primary.peer.name}". ${primary.problem}`,
      hint: `${next}. Check the disk of "${primary.peer.name}" too`,
      remedy: hasOther && follower.in_sync ? { type: 'promote_follower', provider } : undefined,
    },
  ];
}

/** An update restarts the server, so an admin chooses the time. */
export function scriptProblems({ app, engine }: WatchedServer): readonly Problem[] {
  if (!LOSSY_SCRIPTS.test(serverSlug(app)?.commit ?? '')) return [];
  const { provider } = ENGINE_NAMES[engine];
  return [
    {
      id: 'database_scripts_unsafe',
      severity: 'warning',
      message: `The Redis server "${app.name}" has older scripts, with which a restart can lose the writes of transactions and Lua scripts`,
      hint: `Update it with \`kith providers:run ${provider}${app.name === provider ? '' : ` --app ${app.name}`}\`, which restarts it and keeps those writes`,
    },
  ];
}

function outageRemedy(server: WatchedServer): Remedy | undefined {
  const { app, engine, volume, status } = server;
  if (isScaledToZero(server)) return { type: 'start_process', app: app.name, process: SERVER_TYPE };
  if (planSwitch(status, null).tag === 'force')
    return { type: 'promote_follower', provider: ENGINE_NAMES[engine].provider };
  return status.primary.state === 'unreachable'
    ? { type: 'recover_volume', app: app.name, volume: volume.name }
    : undefined;
}

/** A restart, a switch or a deliberate stop is not an error, because scripts rely on the exit status of `doctor`. */
function outageProblems(server: WatchedServer, peers: readonly PeerStatus[]): readonly Problem[] {
  const { status, users } = server;
  const isStopped = isScaledToZero(server);
  if (isStopped && users.length === 0) return [];
  const verdict = peers.find(({ peer }) => peer === status.primary.peer.id)?.verdict ?? 'gone';
  const isStuck =
    status.follower === null ? verdict === 'down' || verdict === 'gone' : !mayReturnUnaided(status);
  const { problem, fault } = status.primary;
  const isBroken = problem !== null && fault !== 'too_many_clients';
  return [
    {
      id: 'database_down',
      severity: !isStopped && (isStuck || isBroken) ? 'error' : 'warning',
      message: `${outageTitle(server)}. ${status.why_down}`,
      hint: outageHint(server),
      remedy: outageRemedy(server),
    },
  ];
}

function protectionProblems({ app, engine, volume, status }: WatchedServer): readonly Problem[] {
  const { title, topic, provider } = ENGINE_NAMES[engine];
  const { primary, follower, witness, survives, reason } = status;
  if (volume.replication?.isOn === false) return [];
  const message = `The ${title} server would not survive the loss of "${primary.peer.name}". ${reason}`;
  if (follower === null) {
    const hint = status.follows
      ? `Kith builds one as soon as a host suits. To do without, run \`kith ${topic}:follow --off\``
      : `Add one with \`kith ${topic}:follow\`, which may restart the server once. To do without, add --off`;
    const remedy: Remedy | undefined = status.follows ? undefined : { type: 'add_follower', provider };
    return [
      { id: 'database_no_follower', severity: volume.roles ? 'warning' : 'info', message, hint, remedy },
    ];
  }
  const hint = `If this lasts, see \`kith ${topic}:info -a ${app.name}\` and \`kith logs -a ${app.name}\``;
  if (survives === 'no') return [{ id: 'database_follower_behind', severity: 'warning', message, hint }];
  const problems = (primary.fault === 'damaged' ? [follower] : [primary, follower])
    .filter(({ problem }) => problem !== null)
    .map(({ peer, problem }): Problem => ({
      id: 'database_problem',
      severity: 'warning',
      message: `The ${title} server has a problem on "${peer.name}". ${problem}`,
      hint,
    }));
  if (survives === 'automatic') return problems;
  return problems.concat({
    id: 'database_no_witness',
    severity: witness === null ? 'info' : 'warning',
    message: `If "${primary.peer.name}" is lost, the ${title} server stays down until you run \`kith ${topic}:switch\`. ${reason}`,
    hint: 'Two hosts cannot tell a dead host from a broken link. With a third, the follower takes over by itself within seconds. That host stores no database, so a Raspberry Pi is enough. Start it, or add one with `kith invite`',
    remedy: { type: 'invite_host' },
  });
}
