import type { ClusterResource } from '../../../../src/api/hosts/cluster.ts';
import type { StacksResource } from '../../../../src/api/hosts/kith-stack.ts';
import type { HostRuntime } from '../../../../src/deploys/stack/runtime-types.ts';
import type { Client } from '../../api/client.ts';
import { shortToken } from '../../api/short-token.ts';
import { afterRestarts, printRuntimes } from '../../deploys/host-runtimes.ts';
import { secureLink, warningLines, type SecureLink } from '../../network/secure-link.ts';
import { tunnelLines, tunnelTo, type Tunnel } from '../../network/tunnel.ts';
import type { World } from '../../line/world.ts';
import { printFindings, type Finding } from './findings/findings.ts';
import type { Screen } from '../../print/screen.ts';

const GO_ON = 'The stack is a base image. You need not wait for it: `kith stack` shows its progress';

/** What the installer ends with. */
export type Welcome = {
  readonly runtime: HostRuntime | null;
  readonly dashboard: string;
  readonly sign_in: string | null;
  /** The sign-in link, or else the dashboard, over HTTPS. */
  readonly https: SecureLink | null;
  /** Present if the links work only through SSH. */
  readonly tunnel?: Tunnel;
};

/** In a cluster without apps, also orders the stack and creates a sign-in link. Upgrades often end up in logs. */
export async function prepareWelcome(
  api: Client,
  cluster: ClusterResource,
  screen: Pick<Screen, 'progress'>,
  env: World['env'] = {},
): Promise<Welcome> {
  const { self, members } = cluster;
  const ownIn = ({ hosts }: StacksResource): HostRuntime | null =>
    hosts?.find(({ name }) => name === self.name) ?? null;
  const isEmpty = (await api.get('/apps')).length === 0;
  let stacks = await api.get('/kith/stacks');
  if (isEmpty && stacks.is_new && ownIn(stacks)?.state === 'unused')
    stacks = await api.post('/kith/stacks/order', {});
  stacks = await afterRestarts(api, screen, stacks, self.name);
  const peer = await api.get('/kith/peers/~');
  const tunnel = tunnelTo(cluster, peer, env);
  const base = tunnel?.base ?? `http://${peer.addresses.api}`;
  const token = isEmpty && members.length === 1 ? await shortToken(api, null) : null;
  const link = token === null ? null : await api.post('/kith/sign-ins', { token });
  const url = new URL(link?.path ?? '/', base).href;
  const https = await secureLink(api, url, 'this-host');
  return {
    runtime: ownIn(stacks),
    dashboard: new URL('/', https?.url ?? url).href,
    sign_in: link && (https?.url ?? url),
    https,
    ...(tunnel && { tunnel }),
  };
}

/** @param welcome null if it could not be prepared */
export function printWelcome(
  screen: Screen,
  welcome: Welcome | null,
  findings: readonly Finding[] = [],
): void {
  if (welcome === null) return printFindings(screen, findings);
  const { runtime, dashboard, sign_in: link, https, tunnel } = welcome;
  const isExplained = findings.some(({ id }) => id === 'no_docker' || id === 'docker_snap');
  // The usual hint says to wait for the stack, which takes longer than the sign-in link lasts.
  const canGoOn = runtime?.state === 'pending' && runtime.runtime === 'docker' && !runtime.restarts;
  if (runtime !== null && !isExplained)
    printRuntimes(screen, [canGoOn ? { ...runtime, hint: GO_ON } : runtime]);
  printFindings(screen, findings);
  screen.line();
  if (tunnel !== undefined) screen.lines([...tunnelLines(tunnel), '']);
  screen.line(`Dashboard: ${dashboard}`);
  if (link === null) screen.line('For a sign-in link, run: kith dashboard');
  else {
    screen.line(`Sign in:   ${link}`);
    screen.line('The link works once, within five minutes. For another, run: kith dashboard');
  }
  if (https !== null) screen.lines(['', ...warningLines(https)]);
}
