import { randomBytes, randomUUID } from 'node:crypto';
import { callerOf, roleOf } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { credentialEndpoints } from '../../../src/api/endpoints/kith-credentials.ts';
import { uuidOf } from '../../../src/lib/names/uuids.ts';
import type { SignInResource } from '../../../src/api/monitoring/overview.ts';
import { mustBeNameOfPerson } from '../../../src/api/people/first-admin.ts';
import type { FirstLinkResource } from '../../../src/api/people/sharing.ts';
import { accessEnd } from '../../../src/api/sign-in/access-end.ts';
import { credentialResource, isUsable } from '../../../src/api/sign-in/credential.ts';
import type {
  CredentialResource,
  DeviceResource,
  PasskeyOptionsResource,
} from '../../../src/api/sign-in/credential.ts';
import { whyNoPasskeys } from '../../../src/api/sign-in/passkey-origin.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { tokenHash } from '../../../src/api/people/token.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { CommandOf } from '../../../src/ledger/command.ts';
import type {
  Credential,
  CredentialCommand,
  Verifier,
} from '../../../src/ledger/credentials/credential-types.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import { authenticate, unauthorized } from '../auth.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { issuerOf } from '../sign-in/issuer-of.ts';
import { isNewUser, otherAppsOf } from '../sign-in/new-users.ts';
import { mustFindCollaborator } from './collaborators.ts';

type NewUser = Pick<CommandOf<'credential.set'>, 'isForNewUser' | 'role'>;

const INVITATION_MS = 7 * 24 * 3_600_000;

export const credentialRoutes = [
  route(credentialEndpoints.list, (request) => ok(usable(request).map(credentialResource))),
  route(credentialEndpoints.invite, newLink),
  route(credentialEndpoints.firstLink, firstLink),
  route(credentialEndpoints.own, (request) => ok(own(request).map(credentialResource))),
  route(credentialEndpoints.remove, remove),
  route(credentialEndpoints.setPassword, setPassword),
  route(credentialEndpoints.passkeyOptions, passkeyOptions),
  route(credentialEndpoints.addPasskey, addPasskey),
];

/** Leaves the request's mark out of the ledger: it is a fast hash of the body, which may hold a password. */
export async function writeUnmarked(
  { api }: ApiRequest,
  user: UserEmail,
  command: CredentialCommand,
): Promise<void> {
  await api.localPeer.command(command, { user, request: null });
}

export function mustFindCredential(request: ApiRequest, user: UserEmail, id: string): Credential {
  const found = usable(request).find((each) => each.user === user && each.id === id);
  if (found !== undefined) return found;
  throw notFound('credential', "Couldn't find that password or passkey.");
}

async function newLink(
  request: ApiRequest,
  { user, role }: BodyOf<typeof credentialEndpoints.invite>,
): Promise<Reply<SignInResource>> {
  if (role == null) return created(await invite(request, user));
  mustBeNameOfPerson(request.view(), user);
  return created(await invite(request, user, { role }));
}

async function invite(request: ApiRequest, user: UserEmail, newUser: NewUser = {}): Promise<SignInResource> {
  const secret = randomBytes(24).toString('base64url');
  const expiresAt = Date.now() + INVITATION_MS;
  const verifier = { type: 'invitation', secretHash: tokenHash(secret), expiresAt } as const;
  await set(request, user, 'invitation', verifier, newUser);
  return { path: `/#/welcome/${encodeURIComponent(user)}/${secret}`, expires_at: isoTime(expiresAt) };
}

/** Unlike `invite`, this never replaces a password, and never leads to a role that shows all apps. */
async function firstLink(
  request: ApiRequest,
  { renew, defer_role }: BodyOf<typeof credentialEndpoints.firstLink>,
): Promise<Reply<FirstLinkResource>> {
  const [view, app] = [request.view(), request.app()];
  const user = mustFindCollaborator(request, app).user.email.toLowerCase();
  const other_apps = otherAppsOf(view, user, app).map(({ name }) => name);
  if (!isNewUser(view, user)) return ok({ link: null, has_earlier_link: false, other_apps });
  mustBeNameOfPerson(view, user);
  const has_earlier_link = usable(request).some((each) => each.user === user);
  const made =
    has_earlier_link && renew !== true ? null : await invite(request, user, { isForNewUser: true });
  if (defer_role !== true && roleOf(request.view(), user) === null)
    await request.command({ type: 'user.set', user, role: 'collaborator' });
  const link = made && { ...made, path: `${made.path}?app=${app.name}` };
  return ok({ link, has_earlier_link, other_apps });
}

async function remove(request: ApiRequest): Promise<Reply<CredentialResource>> {
  const found = mustFindCredential(request, userOf(request), request.param('credential'));
  await set(request, found.user, found.id, null);
  return ok(credentialResource(found));
}

async function setPassword(
  request: ApiRequest,
  { password }: BodyOf<typeof credentialEndpoints.setPassword>,
): Promise<Reply<DeviceResource>> {
  mustHaveLastingAccess(request);
  const user = userOf(request);
  const { hash, device } = await request.api.passwords.seal(user, password);
  await set(request, user, 'password', { type: 'password', hash });
  return ok({ user, device });
}

function passkeyOptions(request: ApiRequest): Reply<PasskeyOptionsResource> {
  mustHaveLastingAccess(request);
  const user = userOf(request);
  return created({
    challenge: request.api.challenges.create(`add for ${user}`, Date.now()),
    // A device keeps one passkey per name and handle, and two clusters may both be reached as `localhost`.
    user_handle: uuidOf('passkey user', `${request.view().cluster} ${user}`),
    known: own(request).flatMap((each) => (each.type === 'passkey' ? [each.keyId] : [])),
  });
}

async function addPasskey(
  request: ApiRequest,
  body: BodyOf<typeof credentialEndpoints.addPasskey>,
): Promise<Reply<CredentialResource>> {
  const { challenges, log } = request.api;
  const user = userOf(request);
  const why = whyNoPasskeys(body.origin);
  if (why !== null) throw new PlatformError('invalid_params', why);
  const { verifyNewPasskey } = await import('../sign-in/webauthn.ts');
  const use = (challenge: string): boolean => challenges.use(`add for ${user}`, challenge, Date.now());
  const passkey = await verifyNewPasskey(body, use).catch((err: unknown) => {
    log.warn({ user, err }, 'new passkey rejected');
    throw new PlatformError('invalid_params', 'Cannot verify the new passkey', {
      hint: "Try again. The agent's log has the reason",
    });
  });
  const id = randomUUID();
  await set(request, user, id, passkey);
  return created(credentialResource(mustFindCredential(request, user, id)));
}

async function set(
  request: ApiRequest,
  user: UserEmail,
  id: string,
  verifier: Verifier | null,
  newUser: NewUser = {},
): Promise<void> {
  mustHaveLastingAccess(request);
  const { caller } = request;
  await writeUnmarked(request, caller.user, {
    type: 'credential.set',
    user,
    id,
    verifier,
    keptToken: caller.token,
    by: issuerOf(request),
    ...newUser,
  });
}

/** A credential never expires, so a token that does cannot set one. Admins can issue lasting tokens anyway. */
function mustHaveLastingAccess(request: ApiRequest): void {
  if (request.caller.token === null) return;
  const view = request.view();
  // The token may have been revoked while the body arrived or the hash ran.
  const token = authenticate(request.message.headers.authorization, view.tokens.values(), Date.now());
  if (token === null) throw unauthorized();
  const caller = callerOf(view, token);
  if (caller.role === 'admin' || accessEnd(view, caller, Date.now()) === null) return;
  throw new PlatformError('forbidden', 'Sign in again to change your password or passkeys', {
    hint: 'Use a password, a passkey or a token that never expires. If you have none, ask an admin for a link',
  });
}

function userOf({ caller }: ApiRequest): UserEmail {
  return caller.user.toLowerCase();
}

function usable(request: ApiRequest): readonly Credential[] {
  return request.view().credentials.filter((each) => isUsable(each, Date.now()));
}

function own(request: ApiRequest): readonly Credential[] {
  return usable(request).filter(({ user }) => user === userOf(request));
}
