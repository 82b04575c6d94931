import { coversName } from '../../lib/names/covers-name.ts';
import { notFound, PlatformError } from '../../errors.ts';
import type { CertId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpBodyOf, OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { Cert } from './cert-types.ts';

/** Limited because every router keeps all certificates in memory. */
const CERTS_PER_APP_MAX = 100;

/** Adds a certificate, or replaces the one with the same id. */
export function setCert(fold: Fold, command: CommandOf<'cert.set'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { type: _, ...fields } = command;
  const { names } = command.facts;
  const known = app.certs.get(command.cert) ?? null;
  // An automatic certificate stays automatic if only its metadata changes.
  const ordered =
    known !== null && known.acm !== null && known.chain === command.chain ? { acm: known.acm } : {};
  // A new upload replaces the automatic certificates whose names it covers. A new display name does not.
  const replaced = [...app.certs.values()].filter(
    ({ id, acm, facts }) =>
      known?.chain !== command.chain &&
      acm !== null &&
      id !== command.cert &&
      facts.names.every((name) => names.some((pattern) => coversName(pattern, name))),
  );
  return [
    setCertDraft(state, app, { ...fields, ...ordered }),
    ...replaced.map(({ id }) => removeCertDraft(state, app, id)),
  ];
}

/** Drafts a new or replacement certificate, after checking its name and the app's limit. */
export function setCertDraft(state: AppState, app: App, fields: Omit<OpBodyOf<'cert.set'>, 'kind'>): OpDraft {
  const { name, cert } = fields;
  if ([...app.certs.values()].some((other) => other.name === name && other.id !== cert)) {
    throw new PlatformError(
      'invalid_params',
      `Cannot add the certificate: "${app.name}" already has one named "${name}"`,
    );
  }
  if (!app.certs.has(cert)) mustHaveRoom(app);
  return { parents: headsOf(state.certs.certs.get(cert)?.writes), body: { kind: 'cert.set', ...fields } };
}

/** Also checked before ordering a certificate, because authorities limit how many they issue. */
export function mustHaveRoom(app: App): void {
  if (app.certs.size < CERTS_PER_APP_MAX) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot add the certificate: "${app.name}" has ${CERTS_PER_APP_MAX} already`,
    { hint: 'Remove an unused certificate: kith certs:remove -a APP' },
  );
}

export function removeCert(fold: Fold, command: CommandOf<'cert.remove'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const cert = mustCert(app, command.cert);
  if (cert.acm !== null) {
    throw new PlatformError(
      'invalid_params',
      `Cannot remove "${cert.name}": "${app.name}" uses automatic certificates, so a new one would replace it`,
      { hint: 'Run `kith certs:auto:disable -a APP`, or remove the domain' },
    );
  }
  return [removeCertDraft(state, app, cert.id)];
}

export function removeCertDraft(state: AppState, app: App, cert: CertId): OpDraft {
  const parents = headsOf(state.certs.certs.get(cert)?.writes);
  return { parents, body: { kind: 'cert.remove', app: app.id, cert } };
}

export function mustCert(app: App, id: CertId): Cert {
  const cert = app.certs.get(id);
  if (cert !== undefined) return cert;
  throw notFound('sni_endpoint', "Couldn't find that SNI endpoint.");
}
