import type { CollaboratorResource } from '../../../src/api/people/collaborator.ts';
import {
  ONLY_LOOPBACK,
  OUTSIDE_HOME,
  describeOtherApps,
  describeWideRole,
  narrowingHint,
  outwardAddress,
  type FirstLinkResource,
} from '../../../src/api/people/sharing.ts';
import { bareHost } from '../../../src/lib/outside/ip-address.ts';
import { isLoopback } from '../../../src/place.ts';
import { completePermissions } from '../../../src/rights.ts';
import type { Client } from '../api/client.ts';
import { orAbsent } from '../api/or-absent.ts';
import { unchecked } from '../api/unchecked.ts';
import { ApiError, CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { secureLink, warningLines } from '../network/secure-link.ts';
import { formatMoment } from '../print/time.ts';
import { namesOf } from './access.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

type Wish = {
  readonly user: string;
  readonly permissions: readonly string[] | undefined;
  /** Set by `--link`. Without it, the command may be part of a script from before links. */
  readonly wantsLink: boolean;
};

type Link = {
  readonly url: string;
  readonly expires_at: string;
  /** What the new user must know to open it. */
  readonly advice: readonly string[];
};

/** Adds a user to an app, and shows an admin the sign-in link of a new user. */
export async function shareApp(context: Context, wish: Wish): Promise<void> {
  const { api, screen } = context;
  const mayLink = wish.wantsLink || isWatched(context);
  const { row, renewed } = await screen.progress(
    `Adding ${screen.paintErr.green(wish.user)} to ${screen.app(await context.app())}`,
    () => addOrRenew(context, wish, mayLink),
    (added) => `done, ${namesOf(added.row)}`,
  );
  const user = row.user.email;
  const again = `\`kith access:add ${shellQuote(user)} --link --app ${await context.app()}\``;
  const wide = describeWideRole(user, row.role);
  let link: Link | null = null;
  if (wide !== null) {
    screen.warn(`${wide}. They keep that role.\n${narrowingHint(user)}`);
  } else if (!mayLink) {
    if (!screen.isJson && context.site === null)
      screen.note(`If ${user} is new, an admin gets a sign-in link for them with ${again}`);
  } else {
    try {
      const made = renewed ?? (await askForLink(context, row, wish, false));
      link = await completeLink(api, made);
      for (const line of notesOn(user, made, again)) screen.note(line);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const failure = linkFailure(error, user, again);
      // The user was added, which is all that the command line asks for.
      if (wish.wantsLink) throw failure;
      screen.note([failure.message, failure.hint].filter(Boolean).join('. '));
    }
  }
  if (screen.isJson) screen.json(wish.wantsLink ? { ...row, link } : row);
  else if (link !== null) showLink(context, user, link, wish.wantsLink);
}

/** Whether a person reads the output as it appears. Some CI services give their jobs a terminal, and keep its text. */
function isWatched({ screen, world: { stdin, stderr, env }, site }: Context): boolean {
  return screen.isForPerson && stderr.isTTY === true && stdin.isTTY === true && !env['CI'] && site === null;
}

/** Adding a user twice is an error, unless it changes no permissions and they still need their link. */
async function addOrRenew(
  context: Context,
  wish: Wish,
  mayLink: boolean,
): Promise<{ readonly row: CollaboratorResource; readonly renewed?: FirstLinkResource }> {
  const { api } = context;
  const { user, permissions } = wish;
  const path = await context.appPath('/collaborators');
  try {
    const body = { user, permissions: unchecked(permissions), ...(wish.wantsLink && { kith_link: true }) };
    return { row: await api.post(path, body) };
  } catch (error) {
    if (!mayLink || !(error instanceof ApiError && error.status === 422)) throw error;
    const row = await orAbsent(api.get(`${path}/${encodeURIComponent(user)}`));
    if (row?.role !== 'collaborator') throw error;
    if (permissions !== undefined && completePermissions(permissions).join(', ') !== namesOf(row))
      throw error;
    const renewed = await askForLink(context, row, wish, true).catch((failure: unknown) => {
      if (failure instanceof ApiError && failure.status < 500) return null;
      throw failure;
    });
    if (renewed?.link == null) throw error;
    return { row, renewed };
  }
}

function askForLink(
  { api }: Context,
  { app, user }: CollaboratorResource,
  { wantsLink }: Wish,
  renew: boolean,
): Promise<FirstLinkResource> {
  return api.post(`/kith/apps/${app.id}/collaborators/${user.id}/link`, { renew, defer_role: !wantsLink });
}

function linkFailure(cause: CliError, user: string, again: string): CliError {
  const status = cause instanceof ApiError ? cause.status : null;
  const [message, hint] =
    status === 403
      ? ['Only an admin can create a sign-in link', `If ${user} is new, ask an admin to run ${again}`]
      : [
          `${user} was added, but has no sign-in link: ${cause.message}`,
          status === 422 ? cause.hint : `To finish, run ${again}`,
        ];
  return new CliError(message, { hint, cause, exit: cause.exit });
}

function notesOn(user: string, made: FirstLinkResource, again: string): readonly string[] {
  const kept = made.has_earlier_link
    ? `${user} has not used their sign-in link yet. To replace it, run ${again}`
    : `${user} is already a user, and signs in as before`;
  return [made.link === null ? kept : null, describeOtherApps(user, made)].filter((line) => line !== null);
}

/** Chooses an address for another person's computer, which has another loopback. */
async function completeLink(api: Client, { link }: FirstLinkResource): Promise<Link | null> {
  if (link === null) return null;
  const endpoint = await api.endpoint();
  const [{ addresses }, cluster] = await Promise.all([api.get('/kith/peers/~'), api.get('/kith/cluster')]);
  const used = endpoint.kind === 'http' ? endpoint : null;
  const isShared = used !== null && !isLoopback(bareHost(new URL(used.base).hostname));
  const isOutward = outwardAddress(addresses.api) !== null;
  const base = isShared || (used !== null && !isOutward) ? used.base : `http://${addresses.api}`;
  const plain = new URL(link.path, base).href;
  const https = await secureLink(api, plain, !isShared ? 'this-host' : used.ca ? 'pinned' : 'unknown');
  const advice = [
    ...(https === null ? [] : warningLines(https)),
    ...(isShared || isOutward ? [] : [ONLY_LOOPBACK]),
    ...(cluster.public_api === false ? [OUTSIDE_HOME] : []),
  ];
  return { url: https?.url ?? plain, expires_at: link.expires_at, advice };
}

/** @param isResult whether the link goes to stdout, which otherwise stays empty */
function showLink({ screen, world }: Context, user: string, link: Link, isResult: boolean): void {
  screen.note(`Send ${user} this link in private. With it, they choose a password.`);
  screen.note(`It works once, until ${formatMoment(link.expires_at, world.now())}:`);
  if (isResult) screen.line(link.url);
  else screen.note(link.url);
  for (const line of link.advice) screen.note(line);
}
