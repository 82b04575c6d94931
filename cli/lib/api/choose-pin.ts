import { CliError, UsageError } from '../line/cli-error.ts';
import type { Screen } from '../print/screen.ts';
import { askOffer, fingerprintOf, type Offer } from './cluster-tls.ts';
import { connectionError, noTlsHint } from './connection-error.ts';
import { isOnLoopback, placeOf, tlsBase } from './endpoint.ts';
import { hasPeerAt, type Logins } from './logins.ts';

/** A saved login with TLS, and its address. */
export type Pinned = { readonly base: string; readonly token: string; readonly ca: string };

type Wish = {
  readonly base: string;
  /** The user named no protocol. */
  readonly isBare: boolean;
  readonly pinned: Pinned | undefined;
  /** The fingerprint that the user expects. */
  readonly fingerprint: string | undefined;
};

/** Where `kith login` sends the token. Without `ca`, the protocol of `base` decides. */
export type Choice = { readonly base: string; readonly ca?: string };

/** The pinned login at this address, or else one whose cluster has a peer there. */
export function findPinned(base: string, { hosts }: Logins): Pinned | undefined {
  const { host } = new URL(base);
  const found = Object.entries(hosts).flatMap(([at, { token, pin, cluster }]) => {
    const isPeer = hasPeerAt(cluster, host);
    return pin !== undefined && (at === base || isPeer) ? [{ base: at, token, ca: pin }] : [];
  });
  return found.find((each) => each.base === base) ?? found[0];
}

/** Decides whether a login uses TLS, and with which CA. It sends no token, and says what it chose. */
export async function choosePin(wish: Wish, screen: Screen): Promise<Choice> {
  const { base, isBare, pinned, fingerprint } = wish;
  if (!isBare && pinned === undefined && fingerprint === undefined) return { base };
  const label = new URL(base).host;
  const offer = await askOffer(placeOf(base)).catch((error: unknown) => {
    throw connectionError(error, { kind: 'http', base, token: null });
  });
  if (fingerprint !== undefined) mustMatch(offer, fingerprint, label);
  if (offer.tag === 'cluster') {
    const found = fingerprintOf(offer.ca);
    if (pinned !== undefined && fingerprint === undefined && fingerprintOf(pinned.ca) !== found) {
      screen.warn(
        `${label} has another CA than at your last login. Go on only if you expect a new cluster there. If a host was stolen, pass the new CA's fingerprint as --fingerprint`,
      );
    }
    screen.note(`Using TLS. The fingerprint of the cluster's CA is ${found}`);
    if (fingerprint === undefined) screen.note('To check it, run `kith cluster` on one of the hosts');
    return { base, ca: offer.ca };
  }
  if (pinned !== undefined) {
    throw new CliError(`${label} no longer offers its cluster's certificate, so the token was not sent`, {
      hint: `If its agent has just started, try again. To log in without that certificate, first run \`kith logout ${new URL(pinned.base).host}\``,
    });
  }
  if (offer.tag === 'other') return { base: tlsBase(base) };
  if (isOnLoopback(base)) return { base };
  throw new CliError(`${label} does not offer TLS, so the token was not sent`, { hint: noTlsHint(base) });
}

function mustMatch(offer: Offer, fingerprint: string, label: string): void {
  const digits = (text: string): string => text.replaceAll(':', '').toUpperCase();
  const hint = 'Run `kith cluster` on one of the hosts to see the fingerprint';
  if (!/^[\dA-F]{64}$/.test(digits(fingerprint)))
    throw new UsageError(`Expected a fingerprint of 64 hexadecimal digits, got "${fingerprint}"`, hint);
  const found = offer.tag === 'cluster' ? fingerprintOf(offer.ca) : null;
  if (found !== null && digits(found) === digits(fingerprint)) return;
  const problem = found === null ? "does not offer a cluster's certificate" : `has the fingerprint ${found}`;
  throw new CliError(`${label} ${problem}, so the token was not sent`, { hint });
}
