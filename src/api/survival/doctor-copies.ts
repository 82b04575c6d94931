import { followCommand, PROVIDER_VAR } from '../../databases/servers.ts';
import type { Problem } from '../../examination.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { isRehearsal } from '../../ledger/safeguards/standing.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { mirrorStatus, type MirrorStatus } from '../../mirrors/mirror-status.ts';
import { formatDuration } from '../../text/duration.ts';
import { peerRef } from '../peer-names.ts';
import type { WatchedServer } from '../servers/watched-servers.ts';
import { ownedVolumes } from '../data/volume.ts';
import { describeLiveCopy } from './describe-live-copy.ts';
import { listNames } from './describe-loss.ts';
import { hostCount, isAlive, liveCopyOf } from './live-copy.ts';
import type { DataLoss, HostLoss } from './loss-types.ts';
import { takeoverOf } from './takeover.ts';
import type { LiveCopyResource } from './live-copy-types.ts';
import { ENGINE_NAMES } from '../servers/engines.ts';

/** A server that no provider uses after this time may hold data from elsewhere. */
const SETUP_MS = 30 * 60_000;

/** Reports data that depends on one host. None of this is an error, because scripts rely on the exit status of `doctor`. */
export function copyProblems(
  view: View,
  peers: readonly PeerStatus[],
  servers: readonly WatchedServer[],
  losses: readonly HostLoss[],
  now: number,
): readonly Problem[] {
  const uncopied = Map.groupBy(
    losses.flatMap(({ data }) => data.filter(({ copy }) => copy === null)),
    ({ volume }) => volume,
  );
  return ownedVolumes(view).flatMap((owned) => {
    const { volume } = owned;
    const copy = liveCopyOf(view, peers, owned);
    const past = takeoverProblems(view, peers, owned);
    if (!isAlive(peers, writerOf(volume)))
      return [...past, ...strandedProblems(view, owned, copy, mirrorStatus(peers, volume))];
    // On a single host, the wish for a live copy only waits.
    if (copy !== null && hostCount(view) > 1) return [...past, liveCopyProblem(owned, copy) ?? []].flat();
    const data = uncopied.get(volume.id);
    // A follower that is behind has its own warning.
    if (data === undefined || volume.isSilenced === true || volume.roles?.follower != null) return past;
    const server = servers.find((each) => each.volume.id === volume.id);
    if (server === undefined && isNewServer(owned, now)) return past;
    return [...past, noCopyProblem(view, owned, server, data)];
  });
}

/** A server's setup creates the volume early, and tells the provider last. Until then, it holds no database. */
function isNewServer({ app, volume }: OwnedVolume, now: number): boolean {
  return app.config.has(PROVIDER_VAR) && now - volume.createdAt < SETUP_MS;
}

/** Null if the copy does what the user asked for. */
export function liveCopyProblem(
  { app, volume: { name } }: OwnedVolume,
  copy: LiveCopyResource,
): Problem | null {
  const subject = `The live copy of "${name}" of "${app.name}"`;
  const state = describeLiveCopy(copy);
  const info = `\`kith volumes:info ${name} -a ${app.name}\``;
  const hint = `Kith keeps trying. See ${info}, or choose another host with \`kith volumes:replicate ${name} --peer HOST -a ${app.name}\``;
  if (copy.problem !== null)
    return {
      id: 'live_copy_failing',
      severity: 'warning',
      message: `${subject} is failing (${state}): ${copy.problem}`,
      // A problem that names its own remedy may be a copy with newer files, which a change of host would delete.
      hint: copy.problem.includes('`kith ') ? `See ${info}` : hint,
      ...(!copy.problem.includes('`kith ') && {
        remedy: { type: 'replicate_volume', app: app.name, volume: name },
      }),
    };
  if (copy.state === 'stale' || copy.state === 'unreachable')
    return {
      id: 'live_copy_stale',
      severity: 'warning',
      message: `${subject} is not current (${state})`,
      hint,
      remedy: { type: 'replicate_volume', app: app.name, volume: name },
    };
  if (copy.state !== 'current')
    return {
      id: 'live_copy_incomplete',
      severity: 'warning',
      message: `${subject} is not complete yet (${state})`,
      hint: `Follow it with ${info}`,
    };
  if (copy.why_no_failover === null) return null;
  return {
    id: 'live_copy_no_failover',
    severity: 'warning',
    message: `The volume "${name}" of "${app.name}" would not fail over, because ${copy.why_no_failover}`,
    hint: `See "Automatic failover" in docs/live-copies.md. To do without it, run \`kith volumes:replicate ${name} --failover manual -a ${app.name}\``,
    remedy: { type: 'replicate_volume', app: app.name, volume: name },
  };
}

function noCopyProblem(
  view: View,
  { app, volume }: OwnedVolume,
  server: WatchedServer | undefined,
  data: readonly DataLoss[],
): Problem {
  const { name } = volume;
  const host = peerRef(view, writerOf(volume)).name;
  const replicate =
    server === undefined ? `kith volumes:replicate ${name} -a ${app.name}` : followCommand(server.engine);
  const canCopy = hostCount(view) > 1 && server?.status.obstacle == null;
  const mend = canCopy
    ? `Keep a copy on another host with \`${replicate}\``
    : `Back it up elsewhere with \`kith backups:schedule volume ${name} --to https://HOST/BUCKET -a ${app.name}\``;
  const subject =
    server === undefined
      ? `The volume "${name}" of "${app.name}"`
      : `The data in ${listNames(data.map((each) => `"${each.name}"`))}`;
  const problem = {
    id: server === undefined ? 'volume_no_copy' : 'database_no_copy',
    severity: 'warning',
    message: `${subject} has no copy outside "${host}"`,
  } as const;
  if (!canCopy && isRehearsal(view))
    return { ...problem, hint: 'A rehearsal cannot write to backup targets, so keep no new data in it' };
  return {
    ...problem,
    hint: `${mend}. To accept the risk, run \`kith volumes:set ${name} warn=off -a ${app.name}\``,
    remedy:
      canCopy && server !== undefined
        ? { type: 'add_follower', provider: ENGINE_NAMES[server.engine].provider }
        : { type: canCopy ? 'replicate_volume' : 'schedule_backups', app: app.name, volume: name },
  };
}

function strandedProblems(
  view: View,
  { app, volume }: OwnedVolume,
  copy: LiveCopyResource | null,
  status: MirrorStatus | null,
): readonly Problem[] {
  if (copy?.age_seconds == null) return [];
  const host = peerRef(view, writerOf(volume)).name;
  const flaws = [
    status?.isDamaged === true ? '. The copy has damaged files' : '',
    status?.hasLostRounds === true
      ? ". The copy's disk has lost writes, so it does not take over by itself"
      : '',
  ].join('');
  const wait = status?.isDamaged === true ? 'four minutes' : 'a minute (four after a power cut of all hosts)';
  return [
    {
      id: 'live_copy_available',
      severity: 'warning',
      message: `The volume "${volume.name}" of "${app.name}" is on "${host}", which is not reachable. Its live copy on "${copy.peer?.name}" is ${formatDuration(copy.age_seconds * 1_000)} old${flaws}`,
      hint: `${copy.fails_over ? `Unless the copy takes over within ${wait}, start` : 'Start'} "${host}", which loses nothing. To go on with the copy, run \`kith volumes:recover ${volume.name} -a ${app.name}\``,
      remedy: { type: 'recover_volume', app: app.name, volume: volume.name },
    },
  ];
}

/** Once the previous host is back, it reports the takeover itself, with the path of its files. */
function takeoverProblems(view: View, peers: readonly PeerStatus[], owned: OwnedVolume): readonly Problem[] {
  const found = takeoverOf(view, owned);
  if (
    found === null ||
    isAlive(peers, found.from.peer) ||
    view.members.get(found.from.peer)?.state !== 'member'
  )
    return [];
  return [
    {
      id: 'volume_taken_over',
      severity: 'info',
      message: `${found.title}. ${found.loss}`,
      hint: found.whereabouts,
    },
  ];
}
