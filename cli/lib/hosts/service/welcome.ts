import type { ClusterResource } from '../../../../src/api/hosts/cluster.ts';
import type { StacksResource } from '../../../../src/api/hosts/kith-stack.ts';
import type { HostRuntime } from '../../../../src/deploys/stack/runtime-types.ts';
import type { Client } from '../../api/client.ts';
import { shortToken } from '../../api/short-token.ts';
import { afterRestarts, printRuntimes } from '../../deploys/host-runtimes.ts';
import { secureLink, warningLines, type SecureLink } from '../../network/secure-link.ts';
import type { Screen } from '../../print/screen.ts';

const GO_ON = 'The stack is a base image. You need not wait for it: `kith stack` shows its progress';

/** What the installer ends with. */
export type Welcome = {
  readonly runtime: HostRuntime | null;
  readonly dashboard: string;
  readonly sign_in: string | null;
  /** The sign-in link, or else the dashboard, over HTTPS. */
  readonly https: SecureLink | null;
};

/** In a cluster without apps, also orders the stack and creates a sign-in link. Upgrades often end up in logs. */
export async function prepareWelcome(
  api: Client,
  { self, members }: ClusterResource,
  screen: Pick<Screen, 'progress'>,
): Promise<Welcome> {
  const ownIn = ({ hosts }: StacksResource): HostRuntime | null =>
    hosts?.find(({ name }) => name === self.name) ?? null;
  const isEmpty = (await api.get('/apps')).length === 0;
  let stacks = await api.get('/kith/stacks');
  if (isEmpty && stacks.is_new === true && ownIn(stacks)?.state === 'unused')
    stacks = await api.post('/kith/stacks/order', {});
  stacks = await afterRestarts(api, screen, stacks, self.name);
  const base = `http://${(await api.get('/kith/peers/~')).addresses.api}`;
  const token = isEmpty && members.length === 1 ? await shortToken(api, null) : null;
  const link = token === null ? null : await api.post('/kith/sign-ins', { token });
  const url = new URL(link?.path ?? '/', base).href;
  const https = await secureLink(api, url, 'this-host');
  return { runtime: ownIn(stacks), dashboard: `${base}/`, sign_in: link && url, https };
}

export function printWelcome(screen: Screen, { runtime, dashboard, sign_in: link, https }: Welcome): void {
  // The usual hint says to wait for the stack, which takes longer than the sign-in link lasts.
  const canGoOn = runtime?.state === 'pending' && runtime.runtime === 'docker' && !runtime.restarts;
  if (runtime !== null) printRuntimes(screen, [canGoOn ? { ...runtime, hint: GO_ON } : runtime]);
  screen.line();
  screen.line(`Dashboard: ${new URL('/', https?.url ?? dashboard).href}`);
  if (link === null) screen.line('For a sign-in link, run: kith dashboard');
  else {
    screen.line(`Sign in:   ${https?.url ?? link}`);
    screen.line('The link works once, within five minutes. For another, run: kith dashboard');
  }
  if (https !== null) screen.lines(['', ...warningLines(https)]);
}
