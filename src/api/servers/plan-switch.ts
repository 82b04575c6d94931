import { ENGINES } from '../../lib/databases/engines.ts';
import type { PeerRef } from '../peer-names.ts';
import { serverCommand } from './engines.ts';
import type { CopyStatus, FollowerStatus, ServerStatus } from './status-types.ts';

export type SwitchPlan =
  | { readonly tag: 'done' | 'switch'; readonly to: PeerRef }
  /** `warning` says what may be lost. */
  | { readonly tag: 'force'; readonly to: PeerRef; readonly warning: string }
  | { readonly tag: 'refuse'; readonly message: string; readonly hint: string };

const NEVER_MERGED = 'The data on the other host is set aside for you, but never merged';
const WITH_DATA: readonly CopyStatus['state'][] = ['idle', 'following', 'streaming', 'leading'];

/**
 * How a host becomes the primary. Only a server that is down is ever forced.
 * @param asked null means the follower, or the primary if only its copy is left
 */
export function planSwitch(status: ServerStatus, asked: PeerRef | null): SwitchPlan {
  const { app, primary, follower, former } = status;
  const { topic } = ENGINES[status.engine];
  const info = `See \`kith ${topic}:info -a ${app.name}\` and \`kith logs -a ${app.name}\``;
  const refuse = (found: string, hint: string = info): SwitchPlan => ({
    tag: 'refuse',
    message: `Cannot switch "${app.name}". ${found}`,
    hint,
  });
  if (isOpen(status)) {
    if (asked?.id === primary.peer.id) return { tag: 'done', to: asked };
    if (status.only_host === true) return refuse('The cluster has only one host');
    if (follower === null)
      return refuse('It has no follower', `Add one with \`${serverCommand(status, 'follow')}\``);
    const to = asked ?? follower.peer;
    const isAway = to.id === follower.peer.id && follower.state === 'unreachable';
    return isAway ? refuse(`The follower on "${to.name}" is not reachable`) : { tag: 'switch', to };
  }
  const hasBetter = [primary, follower].some((copy) => copy !== null && WITH_DATA.includes(copy.state));
  if (former?.alive === true && (asked === null ? !hasBetter : asked.id === former.peer.id)) {
    const warning = `"${former.peer.name}" has the copy of a former follower. All writes since it stopped following will be missing, and a backup may be newer. ${NEVER_MERGED}`;
    return { tag: 'force', to: former.peer, warning };
  }
  if (follower === null) return refuse(status.why_down ?? '', 'See `kith doctor`');
  const isPrimaryLeft = follower.state === 'unreachable' || (follower.state === 'empty' && hasBetter);
  const left = isPrimaryLeft ? primary : follower;
  const copy = asked === null ? left : [primary, follower].find(({ peer }) => peer.id === asked.id);
  if (copy === undefined) return refuse(`It is down, and "${asked?.name}" has no copy of its data`);
  if (!WITH_DATA.includes(copy.state)) {
    const state =
      copy.state === 'unreachable' ? 'not reachable' : copy.state === 'empty' ? 'incomplete' : 'not running';
    return refuse(`It is down, and the copy on "${copy.peer.name}" is ${state}`);
  }
  return { tag: 'force', to: copy.peer, warning: lossWarning(status, follower, copy) };
}

/** The silent host whose copy a forced switch would overrule. */
export function overruledHost(status: ServerStatus): PeerRef | null {
  if (isOpen(status)) return null;
  return [status.primary, status.follower].find((copy) => copy?.state === 'unreachable')?.peer ?? null;
}

/** Whether clients reach the primary. A switch then loses nothing, even if their writes fail. */
export function isOpen(status: ServerStatus): boolean {
  return status.accepts_writes || status.rejects_writes === true;
}

/** Whether enough voters are reachable for a server that is down to return without a command. */
export function mayReturnUnaided({ primary, follower, witness }: ServerStatus): boolean {
  if ([primary, follower].every((copy) => copy?.state === 'unreachable' || copy?.doubt === 'behind'))
    return false;
  const isSoleVoter = witness === null && primary.state !== 'unreachable';
  if (isSoleVoter && (primary.state === 'leading' || follower?.in_sync !== true)) return true;
  const copies = [primary, follower].filter((copy) => copy !== null && copy.state !== 'unreachable');
  return copies.length + Number(witness?.alive === true) >= 2;
}

function lossWarning({ engine, primary }: ServerStatus, follower: FollowerStatus, copy: CopyStatus): string {
  const chosen = `"${copy.peer.name}"`;
  const other = `"${(copy === primary ? follower : primary).peer.name}"`;
  const lag = engine === 'redis' ? ', apart from up to 3 seconds of writes' : '';
  if (copy.doubt === 'behind')
    return `${chosen} has lost acknowledged writes, and a backup may be newer. ${NEVER_MERGED}`;
  const loss =
    copy === primary
      ? `${chosen} cannot know whether ${other} has taken over. If it has, the writes on one of the two will be missing`
      : follower.in_sync
        ? `${chosen} was in sync when it last heard from ${other}${lag}. It cannot know whether ${other} went on alone. If it did, those writes will be missing`
        : `${chosen} was not in sync. All writes that it had not received from ${other} will be missing, and a backup may be newer`;
  return `${loss}. ${NEVER_MERGED}`;
}
