import { existsSync } from 'node:fs';
import { formatPlace } from '../../../src/place.ts';
import { canBeHost } from '../hosts/must-be-host.ts';
import { UNIT_FILE } from '../hosts/service/paths.ts';
import { CliError, UnreachableError } from '../line/cli-error.ts';
import { endpointLabel, placeOf, type Endpoint } from './endpoint.ts';

const BY_ADDRESS = "Use the peer's IP address, such as 10.0.0.2:5001. `kith peers` lists all addresses";

/** Without this permission, macOS 15 and later report every host at home as unreachable. */
const LOCAL_NETWORK =
  'On a Mac, also allow your terminal or editor in System Settings > Privacy & Security > Local Network';

/** Whether the peer closed an established connection. It may be restarting, so a retry can succeed. */
export function isLostConnection(error: unknown): boolean {
  const code = codeOf(error);
  return code === 'ECONNRESET' || code === 'EPIPE';
}

export function noTlsHint(base: string): string {
  return `If its agent has just started, try again. To send your token unencrypted, as inside a VPN, write the address as http://${formatPlace(placeOf(base))}`;
}

/** Translates a connection failure into a message and hint for the user. */
export function connectionError(error: unknown, endpoint: Endpoint): CliError {
  if (error instanceof CliError) return error;
  const label = endpointLabel(endpoint);
  const code = codeOf(error);
  const cause = error;
  if (endpoint.kind === 'unix' && !canBeHost() && !existsSync(endpoint.path)) {
    const hint = 'Run `kith login HOST:5001` with the address of one of your hosts';
    return new CliError('You are not logged in to a cluster', { hint, cause });
  }
  if (endpoint.kind === 'unix' && (code === 'ENOENT' || code === 'ECONNREFUSED')) {
    const start = existsSync(UNIT_FILE)
      ? 'Run `sudo kith service:install` to start the service and log in to it'
      : 'Start one with `kith agent`, or log in to a peer on another host: `kith login HOST:5001`';
    const hint = `${start}\nIf it is already starting, wait. Its log shows the progress`;
    return new CliError(`No agent is listening on this host at "${label}"`, { hint, cause });
  }
  if (endpoint.kind === 'unix' && code === 'timeout') {
    const hint =
      'The agent is running, but it is busy or hangs. Try again, or see `kith help docs/trouble/busy-host.md`';
    return new UnreachableError(`Cannot reach the peer at "${label}": the request timed out`, {
      hint,
      cause,
    });
  }
  if (endpoint.kind === 'unix' && code === 'EACCES') {
    const hint =
      'Run this command as the user that runs the agent, or log in with `kith login` and use --host';
    return new CliError(`Cannot connect to the agent at "${label}": permission denied`, { hint, cause });
  }
  const host = label.replace(/^https:\/\//, '');
  const anew = `If you expect a new cluster there, run \`kith logout ${host}\` and log in again`;
  if (endpoint.kind === 'http' && /^(EPROTO$|ERR_SSL_)/.test(code)) {
    const isPinned = endpoint.ca !== undefined;
    const said = `it ${isPinned ? 'no longer offers' : 'does not offer'} TLS, so the token was not sent`;
    const hint = isPinned ? anew : noTlsHint(endpoint.base);
    return new UnreachableError(`Cannot reach the peer at "${label}": ${said}`, { hint, cause });
  }
  const address = endpoint.kind === 'http' ? formatPlace(placeOf(endpoint.base)) : label;
  const logIn = `Log in with \`kith login ${address}\`. In CI, first run \`echo "$KITH_TOKEN" | kith login ${address} --fingerprint SHA256\`, with the fingerprint from \`kith cluster\` on a host`;
  const unknownCa = [
    'its certificate is from a CA that this computer does not trust, so the token was not sent',
    "Set NODE_EXTRA_CA_CERTS to a file with that CA's certificate",
  ] as const;
  // The fingerprint on offer is left out, because it must come from someone whom the user trusts.
  const replaced = `Kith replaces the CA after a host is stolen. Get the new fingerprint from your admin, or from \`kith cluster\` on a host. Then run \`kith login ${host} --fingerprint SHA256\`, which can keep your token`;
  const hints: Readonly<Record<string, readonly [said: string, hint: string]>> = {
    ECONNREFUSED: [
      'connection refused',
      'Is its agent running? Try another peer with --host HOST or KITH_HOST',
    ],
    ENOTFOUND: ['hostname not found', BY_ADDRESS],
    EAI_AGAIN: ['DNS lookup failed', BY_ADDRESS],
    EHOSTUNREACH: [
      'host unreachable',
      `Is the host switched on? Try another peer with --host HOST or KITH_HOST${process.platform === 'darwin' ? `\n${LOCAL_NETWORK}` : ''}`,
    ],
    EACCES: ['permission denied', 'A firewall or VPN on this computer may block the connection'],
    ENETUNREACH: ['network unreachable', 'Check that this host is connected to that network'],
    ECONNRESET: [
      'connection reset',
      'The agent may be restarting, or this may not be its API port (default: 5001)',
    ],
    SELF_SIGNED_CERT_IN_CHAIN: [
      "its certificate is signed by the cluster's CA, which this host does not trust",
      `${logIn}\nOr set NODE_EXTRA_CA_CERTS to a file with the ca_cert from \`kith cluster --json\``,
    ],
    DEPTH_ZERO_SELF_SIGNED_CERT: unknownCa,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownCa,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownCa,
    ERR_TLS_CERT_ALTNAME_INVALID: ['its certificate does not have this name or address', logIn],
    CERT_HAS_EXPIRED: ['its certificate has expired', `Check the clocks of both computers. ${logIn}`],
    CERT_NOT_YET_VALID: ['its certificate is not valid yet', `Check the clocks of both computers. ${logIn}`],
    OTHER_CA: [
      "its certificate is not from your cluster's CA, so the token was not sent",
      `${replaced}\n${anew}`,
    ],
    timeout: [
      'the request timed out',
      'Its host may be off or busy, or its agent may hang. Try again, or use another peer with --host HOST',
    ],
  };
  const [said, hint] = hints[code] ?? [code, 'Try another peer with --host HOST or KITH_HOST'];
  return new UnreachableError(`Cannot reach the peer at "${label}": ${said}`, { hint, cause });
}

function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // The hostname resolved to several addresses. Report the first failure.
  if (error instanceof AggregateError) return codeOf(error.errors[0]);
  return 'code' in error && typeof error.code === 'string' ? error.code : error.message;
}
