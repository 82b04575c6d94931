import { notFound, PlatformError } from '../../errors.ts';
import type { CertId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { orderedFor } from './certificate-duties.ts';
import { mustCert, removeCertDraft } from './decide-cert.ts';
import type { Domain } from './domain-types.ts';
import { actorOf } from '../access/permissions.ts';
import { mustNotTakeDomain } from '../zones/must-not-be-reserved.ts';
import { domainWrites } from './fold-domain.ts';
import type { View } from '../view.ts';
import { forgetDomainDrafts } from '../traffic/decide-routing.ts';

const HOSTNAME_LENGTH_MAX = 253;
/** Heroku allows 1,000. */
const DOMAINS_PER_APP_MAX = 10_000;
/** Every router keeps all domains in memory, and gets them in one message when it starts. */
const DOMAINS_MAX = 50_000;
/**
 * At least two labels of letters, digits and inner dashes. The last label may not be a number, which excludes IP
 * addresses. A leading `*.` is a wildcard for all subdomains.
 */
export const HOSTNAME_PATTERN =
  /^(?:\*\.)?(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+(?!\d+$)[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

export function addDomain(
  fold: Fold,
  command: CommandOf<'domain.add'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const hostname = command.hostname.toLowerCase();
  if (hostname.length > HOSTNAME_LENGTH_MAX || !HOSTNAME_PATTERN.test(hostname)) {
    throw new PlatformError('invalid_params', `Domain "${command.hostname}" is not a valid hostname`, {
      hint: 'Use a name such as www.example.com or *.example.com, with only letters, digits, dashes and dots',
    });
  }
  const holder = fold.view.domains.get(hostname);
  if (holder !== undefined && holder !== app.id) {
    throw new PlatformError('invalid_params', `${hostname} is currently in use by another app.`);
  }
  if (app.domains.has(hostname)) {
    throw new PlatformError('invalid_params', `${hostname} is already added to this app.`);
  }
  mustHaveRoom(fold.view, app, hostname);
  const actor = actorOf(fold.view, user);
  mustNotTakeDomain(fold.view, actor, hostname);
  const addedBy = { user, isAdmin: actor.role === 'admin' };
  const parents = headsOf(domainWrites(state.domains, hostname));
  const { domain, cert = null } = command;
  return [
    { parents, body: { kind: 'domain.add', app: app.id, hostname, domain, addedBy } },
    ...(cert === null ? [] : [certOfDomainDraft(state, app, { domain }, cert)]),
  ];
}

function mustHaveRoom({ domains }: View, app: App, hostname: string): void {
  const refuse = (who: string, limit: number): never => {
    throw new PlatformError(
      'invalid_params',
      `Cannot add "${hostname}": ${who} has reached the limit of ${limit} domains`,
      {
        hint: 'Remove some with `kith domains:remove HOSTNAME -a APP`. One wildcard, such as *.example.com, covers all subdomains',
      },
    );
  };
  if (app.domains.size >= DOMAINS_PER_APP_MAX) refuse(`"${app.name}"`, DOMAINS_PER_APP_MAX);
  if (domains.size >= DOMAINS_MAX) refuse('the cluster', DOMAINS_MAX);
}

export function removeDomain(fold: Fold, command: CommandOf<'domain.remove'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const hostname = command.hostname.toLowerCase();
  const domain = mustDomain(app, hostname);
  const ordered = orderedFor(app, domain);
  return [
    {
      parents: headsOf(domainWrites(state.domains, hostname)),
      body: { kind: 'domain.remove', app: app.id, hostname },
    },
    ...(ordered === null ? [] : [removeCertDraft(state, app, ordered.id)]),
    ...forgetDomainDrafts(state, app, hostname),
  ];
}

/** Assigns one of the app's certificates to a domain. With null, any matching certificate is used. */
export function updateDomain(fold: Fold, command: CommandOf<'domain.update'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const domain = mustDomain(app, command.hostname);
  if (domain.cert === command.cert) return [];
  return [certOfDomainDraft(state, app, domain, command.cert)];
}

function certOfDomainDraft(
  state: AppState,
  app: App,
  { domain }: Pick<Domain, 'domain'>,
  cert: CertId | null,
): OpDraft {
  if (cert !== null) mustCert(app, cert);
  const parents = headsOf(state.certs.ofDomains.get(domain));
  return { parents, body: { kind: 'domain.update', app: app.id, domain, cert } };
}

function mustDomain(app: App, hostname: string): Domain {
  const domain = app.domains.get(hostname);
  if (domain !== undefined) return domain;
  throw notFound('domain', "Couldn't find that domain name.");
}
