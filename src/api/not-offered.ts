import { PlatformError } from '../errors.ts';

/** The parts of Heroku's API that Kith does not offer, by path pattern, each with an alternative. */
const NOT_OFFERED: readonly { readonly path: RegExp; readonly what: string; readonly instead: string }[] = [
  { path: /^\/v2\//, what: 'this registry path', instead: 'Name images PEER/APP/TYPE, as in PEER/blog/web' },
  {
    path: /\/webhooks|\/webhook-/,
    what: 'webhooks',
    instead: 'Use a log drain to follow releases, builds and dynos: `drains:add`',
  },
  {
    path: /^\/(spaces|vpn-connections|peerings|peering-info)|\/(inbound|outbound)-ruleset/,
    what: 'private spaces',
    instead: 'Every cluster is already private, because it runs on your own hosts. See `kith peers`',
  },
  {
    path: /^\/enterprise-accounts|\/identity-providers|\/preferences|\/allowed-addon-services/,
    what: 'enterprise accounts',
    instead: 'Control access with roles and permissions: `members` and `access`',
  },
  {
    path: /\/invoices?$|\/credits|\/invoice-address|\/payment|\/account-quota|\/get-quota|\/usage\//,
    what: 'billing and quotas',
    instead: 'Kith runs on your own hosts and charges nothing',
  },
  { path: /\/keys(\/|$)/, what: 'SSH keys', instead: 'Use git over HTTPS with a token: `git:remote`' },
  {
    path: /\/telemetry-drains/,
    what: 'telemetry drains',
    instead: 'Forward logs with `drains:add`',
  },
  {
    path: /\/test-(runs|cases|nodes)|^\/ci|\/test-run/,
    what: 'test runs',
    instead: 'Run tests in a one-off dyno: `kith run -a APP COMMAND`',
  },
  {
    path: /\/oci-images/,
    what: 'images of Cloud Native Buildpacks',
    instead: 'Push an image with `container:push`',
  },
  {
    path: /\/sms-number|\/two-factor|\/recovery-codes|\/password-resets|\/signup|\/user-preferences/,
    what: 'accounts with passwords',
    instead: 'Users authenticate with tokens: `kith tokens:create --mine`',
  },
];

/** The error for a request that matches no endpoint. */
export function noSuchEndpoint(method: string, path: string): PlatformError {
  const known = NOT_OFFERED.find((each) => each.path.test(path));
  if (known === undefined) {
    return new PlatformError(
      'not_found',
      `The requested API endpoint was not found: ${method} "${path.slice(0, 200)}"`,
      { hint: 'List endpoints with `GET /schema`' },
    );
  }
  return new PlatformError('not_found', `Kith does not offer ${known.what}`, { hint: known.instead });
}
