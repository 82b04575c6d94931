import type { CertId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Cert, CertBody, CertContent } from './cert-types.ts';
import { withEntries } from '../../lib/collections/bucket-map.ts';

type CertWrite = CertContent & { readonly acm: string | null };

/** An app's certificates, and the certificate assigned to each of its domains. */
export type CertsState = {
  readonly certs: ReadonlyMap<
    CertId,
    { readonly createdAt: number; readonly writes: Register<CertWrite | null> }
  >;
  /**
   * Keyed by domain id rather than hostname, so a domain that is removed and added again has no certificate assigned.
   */
  readonly ofDomains: ReadonlyMap<string, Register<CertId | null>>;
};

export function noCerts(): CertsState {
  return { certs: new Map(), ofDomains: new Map() };
}

export function applyCert(
  state: CertsState,
  op: FoldOp,
  body: CertBody | OpBodyOf<'domain.update'>,
): CertsState {
  switch (body.kind) {
    case 'cert.set': {
      const { name, displayName, chain, key, facts, acm = null } = body;
      return write(state, body.cert, op, { name, displayName, chain, key, facts, acm });
    }
    case 'cert.remove':
      return write(state, body.cert, op, null);
    case 'domain.update': {
      const register = writtenBy(op, state.ofDomains.get(body.domain), body.cert);
      return { ...state, ofDomains: withEntries(state.ofDomains, [[body.domain, register]]) };
    }
    default:
      return assertNever(body);
  }
}

function write(state: CertsState, cert: CertId, op: FoldOp, value: CertWrite | null): CertsState {
  const known = state.certs.get(cert);
  const writes = writtenBy(op, known?.writes, value);
  const createdAt = Math.min(known?.createdAt ?? Infinity, op.hlc.ms);
  return { ...state, certs: new Map(state.certs).set(cert, { createdAt, writes }) };
}

/** Builds the view of the certificates, without removed ones. */
export function toCerts({ certs }: CertsState): ReadonlyMap<CertId, Cert> {
  const shown = new Map<CertId, Cert>();
  for (const [id, { createdAt, writes }] of certs) {
    const [latest] = writes;
    if (latest === undefined || latest.value === null) continue;
    shown.set(id, { id, ...latest.value, createdAt, updatedAt: latest.hlc.ms });
  }
  return shown;
}

/** The certificate assigned to a domain, or null if there is none or it was removed. */
export function certOfDomain(state: CertsState, domain: string): CertId | null {
  const cert = state.ofDomains.get(domain)?.[0]?.value ?? null;
  return cert === null || state.certs.get(cert)?.writes[0]?.value == null ? null : cert;
}
