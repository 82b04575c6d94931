import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { peerEndpoints } from '../../../src/api/endpoints/kith-peers.ts';
import { peerResources } from '../../../src/api/hosts/peer.ts';
import { mustFindStolen } from '../../../src/api/hosts/find-stolen.ts';
import {
  stolenHost,
  theftsResource,
  type TheftReportResource,
  type TheftsResource,
} from '../../../src/api/hosts/thefts.ts';
import { accessChange } from '../../../src/api/people/pass.ts';
import { tokenHash, tokenText } from '../../../src/api/people/token.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Token } from '../../../src/ledger/access/access-types.ts';
import { treeOf } from '../../../src/ledger/issued/passes.ts';
import { exposedSecrets } from '../../../src/ledger/thefts/exposed-secrets.ts';
import { stolenSource, successorIssuer } from '../../../src/ledger/thefts/stolen-source.ts';
import { storedTokens } from '../../../src/api/people/stored-tokens.ts';
import { prepareReplacing } from '../../hosts/lib/after-theft.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import { replaceClusterCa } from '../replace-ca.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const theftRoutes = [
  route(peerEndpoints.reportTheft, report),
  route(peerEndpoints.thefts, list),
  route(peerEndpoints.dismiss, dismiss),
];

/** The user's password may have ended too, so the new session leaves time to set another. */
const SESSION_MS_MIN = 12 * 3_600_000;
const KEY_TRIES = 20;
const KEY_RETRY_MS = 500;

/** Each step can be repeated. The caller's own token stays, because the answer with its successor may be lost. */
async function report(
  request: ApiRequest,
  asked: BodyOf<typeof peerEndpoints.reportTheft>,
): Promise<Reply<TheftReportResource>> {
  const { localPeer } = request.api;
  const before = request.view();
  const peers = peerResources(before, localPeer.peers(), localPeer.self);
  const peer = mustFindStolen(before, peers, asked);
  const own = before.tokens.get(request.caller.token ?? '');
  const keep = own === undefined ? [] : [own.token];
  if (before.members.get(peer)?.state === 'member')
    await request.command({ type: 'member.remove', peer, force: true, keep });
  // The duties that follow the report must not make new secrets that a stolen token can read.
  await request.command({ type: 'issued.end', ...stolenSource(request.view(), peer, [], own), keep });
  await request.command({ type: 'theft.report', peer });
  const stored = storedTokens(request.view(), (owner, name, sealed) => localPeer.open(owner, name, sealed));
  const source = stolenSource(request.view(), peer, stored, own);
  await request.command({ type: 'issued.end', ...source, keep });
  const needsLogin = own !== undefined && treeOf(request.view(), source, []).has(own.op);
  await prepareReplacing(localPeer);
  await replaceCaOnceKeyed(localPeer);
  return created({
    token: needsLogin ? await createSuccessor(request, peer, own) : null,
    host: stolenHost(request.view(), peer),
    ca_cert: request.view().ca?.cert ?? null,
    ended: accessChange(before, request.view(), [], Date.now()).ended,
    absent_hosts: peers.filter(({ id, state }) => id !== peer && state !== 'alive').map(({ name }) => name),
  });
}

/** After two reports at once, the current data key may still be on its way from the other peer. */
async function replaceCaOnceKeyed(localPeer: LocalPeer, tries: number = KEY_TRIES): Promise<void> {
  try {
    await replaceClusterCa(localPeer);
  } catch (error) {
    if (tries === 1 || !(error instanceof PlatformError) || error.code !== 'unavailable') throw error;
    await sleep(KEY_RETRY_MS);
    await replaceCaOnceKeyed(localPeer, tries - 1);
  }
}

/** It descends from no other token, so it does not end with the old one. */
async function createSuccessor(
  request: ApiRequest,
  host: PeerId,
  { user, scopes, expiresAt, session }: Token,
): Promise<string> {
  const text = tokenText(randomBytes(32));
  await request.command({
    type: 'token.create',
    token: randomUUID(),
    hash: tokenHash(text),
    user,
    by: { user: successorIssuer(host), pass: null },
    description: 'New login after a theft',
    scopes,
    role: null,
    ...(session === undefined
      ? { expiresAt }
      : { session: 'link', expiresAt: Math.max(expiresAt ?? 0, Date.now() + SESSION_MS_MIN) }),
  });
  return text;
}

function list(request: ApiRequest): Reply<TheftsResource> {
  return ok(theftsResource(request.view()));
}

async function dismiss(
  request: ApiRequest,
  { secrets }: BodyOf<typeof peerEndpoints.dismiss>,
): Promise<Reply<TheftsResource>> {
  const view = request.view();
  const listed = Map.groupBy(exposedSecrets(view), ({ id }) => id);
  for (const id of secrets.filter((each) => view.thefts?.dismissed.has(each) !== true)) {
    const found = listed.get(id);
    if (found === undefined)
      throw notFound(
        'secret',
        `Couldn't find the exposed secret "${id}".`,
        'List the ids with `kith exposed`',
      );
    if (found.every(({ by }) => by === 'kith'))
      throw new PlatformError('conflict', `Cannot dismiss ${found[0]?.name}: Kith is replacing it`, {
        hint: 'See what it waits for with `kith exposed`',
      });
  }
  await request.command({ type: 'theft.dismiss', secrets });
  return list(request);
}
