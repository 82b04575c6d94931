/* The two ways in which an invite reaches a host that has a ledger: a request, and the setting `join`. */
import type { Joined, JoinOptions, LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { isUnused, needsFreshKeys, type Provenance } from '../../../src/peer/fresh-keys.ts';
import { isSiteInvite, parseSiteInvite } from '../../../src/sites/link/invite-token.ts';
import { acceptInvite, type IsReplaceable } from '../../sites/link/accept-invite.ts';
import type { AgentContext } from '../context.ts';
import {
  endFreshStart,
  hasUserFiles,
  putBackSettings,
  readFreshStart,
  saveFreshStart,
} from './fresh-start.ts';
import { ANSWER_FIRST_MS, rejoinWith } from './join.ts';
import { isKeyCopied } from './key-origin.ts';

type Parts = AgentContext & { readonly localPeer: LocalPeer };

export async function takeInvite(
  agent: Parts,
  token: string,
  { hasLogin, isConnected }: JoinOptions,
): Promise<Joined> {
  if (!isSiteInvite(token)) return await rejoinWith(token, { ...agent, name: agent.config.name, hasLogin });
  if (await askForFreshKeys(agent, token, { hasLogin })) {
    setTimeout(() => agent.startOver('leave'), ANSWER_FIRST_MS);
    return { takesFreshKeys: true };
  }
  const { name, office } = parseSiteInvite(token);
  // Another shop's invite from the same office is a mix-up.
  const isLost: IsReplaceable = (old) => !isConnected(old.id) && (old.name === name || old.pin !== office);
  await acceptInvite(agent.localPeer, token, isLost);
  return { takesFreshKeys: false };
}

/** Also goes on with a fresh start. If the host takes fresh keys, close the agent with `leave` and open it again. */
export async function takeInviteAtStart(agent: Parts, setting: string | null): Promise<Joined> {
  const { dir, localPeer, setbacks, log } = agent;
  const start = readFreshStart(dir);
  const token = start?.invite ?? setting;
  const work = { kind: 'task', key: 'join as a site' } as const;
  if (token === null) return { takesFreshKeys: false };
  try {
    if (!isSiteInvite(token)) return await joinIfCopy(agent, token);
    const { site, name } = parseSiteInvite(token);
    const { sites, members } = localPeer.view();
    // The setting may stay for years, so it must not undo what admins have done since.
    const isOver = start === null && sites?.ended.has(site) === true;
    if (start?.step === 'erased') await putBackSettings(localPeer, start.kept);
    else if (!isOver && (await askForFreshKeys(agent, token, { hasLogin: false })))
      return { takesFreshKeys: true };
    // A ledger from other hosts may never have seen this invite, although it is older than their link.
    if (!isOver && sites?.links.has(site) !== true)
      await acceptInvite(localPeer, token, (old) => old.name === name && members.size === 1);
    if (start !== null) await endFreshStart(dir);
    setbacks.succeeded(work);
  } catch (err) {
    // The cluster's apps must still start.
    log.error({ err }, 'cannot accept the invite');
    if (isSiteInvite(token)) setbacks.failed(work, err, true);
  }
  return { takesFreshKeys: false };
}

/** Any other host that has a ledger ignores a cluster's invite in its settings. */
async function joinIfCopy(agent: Parts, token: string): Promise<Joined> {
  const { dir, view, config } = agent;
  if (!isKeyCopied(dir.path) || !isUnused(view(), null) || hasUserFiles(dir))
    return { takesFreshKeys: false };
  return await rejoinWith(token, { ...agent, name: config.name });
}

async function askForFreshKeys(
  { dir, store, view, isFounder, log }: Parts,
  invite: string,
  { hasLogin }: Pick<Provenance, 'hasLogin'>,
): Promise<boolean> {
  const provenance = { isCopy: isKeyCopied(dir.path), isFounder, hasLogin };
  if (!needsFreshKeys(view(), parseSiteInvite(invite), provenance) || hasUserFiles(dir)) return false;
  saveFreshStart(dir, { step: 'asked', invite, ports: (await store.getRecord('ports')) ?? {} });
  log.info(provenance, 'taking fresh keys and a fresh token before joining');
  return true;
}
