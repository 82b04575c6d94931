import { coversName } from '../../lib/names/covers-name.ts';
import type { AppId, CertId } from '../../ids.ts';
import { matchDomain } from './match-hostname.ts';

/** PEM: a certificate with its chain, and its private key. */
export type TlsPair = { readonly cert: string; readonly key: string };

/** A pair with the lower-case hostnames that it covers. */
export type NamedPair = TlsPair & { readonly names: readonly string[] };

export type ServedCert = {
  readonly app: AppId;
  /** Lower-case hostnames that the certificate covers: `www.example.com`, `*.example.com`. */
  readonly names: readonly string[];
  readonly cert: string;
  /** Wall ms. */
  readonly expiresAt?: number;
  /** Null if the agent cannot decrypt the key right now. A router that already has the key keeps using it. */
  readonly key: string | null;
};

/**
 * The router's certificates. Each table replaces the previous one. It holds unencrypted private keys, so it must exist
 * only in the memory of the agent and router and on the socket between them.
 */
export type CertTable = {
  /** Users' certificates. */
  readonly certs: Readonly<Record<CertId, ServedCert>>;
  /** The certificate assigned to each domain. */
  readonly ofDomains: Readonly<Record<string, CertId>>;
  /** The certificate of the cluster domain. */
  readonly ofCluster?: NamedPair | null;
  /** Certificates that the local root accepts, by hostname or IP address. */
  readonly local?: Readonly<Record<string, TlsPair>>;
  /** Cluster-issued certificates for each app's built-in hostnames. */
  readonly ofApps: Readonly<Record<AppId, TlsPair>>;
  /** The agent is still issuing `ofApps`, so the router keeps those that it has and waits for the others. */
  readonly isIssuing?: boolean;
  /** Cluster-issued certificate for all other hostnames. */
  readonly fallback: TlsPair | null;
};

/**
 * Chooses an app's certificate for a hostname. Prefers the domain's assigned certificate if it covers the name, then an
 * exact match, then a wildcard. If none covers the name, uses the assigned one anyway, because the owner chose it.
 * @param name lower-case hostname
 * @returns null to use the cluster-issued certificate
 */
export function chooseCertificate(table: CertTable, app: AppId, name: string): CertId | null {
  // The closest wildcard domain may belong to another app.
  const given = matchDomain(table.ofDomains, name);
  const isOurs = given !== null && table.certs[given]?.app === app;
  const isFit = (id: CertId, covers: (pattern: string) => boolean): boolean =>
    table.certs[id]?.names.some(covers) ?? false;
  if (isOurs && isFit(given, (pattern) => coversName(pattern, name))) return given;
  const ids = (Object.keys(table.certs) as CertId[]).filter((id) => table.certs[id]?.app === app);
  ids.sort((a, b) => (table.certs[b]?.expiresAt ?? 0) - (table.certs[a]?.expiresAt ?? 0));
  return (
    ids.find((id) => isFit(id, (pattern) => pattern === name)) ??
    ids.find((id) => isFit(id, (pattern) => coversName(pattern, name))) ??
    (isOurs ? given : null)
  );
}

/** A client that calls an IP address names no server, so the address of its socket selects the certificate. */
export function calledAddress({ localAddress = '' }: { readonly localAddress?: string | undefined }): string {
  return localAddress.replace(/^::ffff:/, '');
}

/** Returns the pair if it covers the lower-case hostname. */
export function ifCovering(pair: NamedPair | null | undefined, name: string): NamedPair | null {
  return pair?.names.some((pattern) => coversName(pattern, name)) === true ? pair : null;
}
