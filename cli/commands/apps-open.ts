import type { AppResource } from '../../src/api/app.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { tunnelTo } from '../lib/network/tunnel.ts';
import { PRINT_FLAG, showUrl } from '../lib/open-browser.ts';
import { isOnlyForHosts, urlToOpen } from '../../src/lib/names/app-urls.ts';

export default defineCommand({
  ofApp: true,
  args: { path: { is: 'optional', summary: 'path within the app' } },
  flags: PRINT_FLAG,
  details:
    'Starts $BROWSER or your default browser. Over SSH, without a desktop or in a pipe, it only prints the URL.',
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await api.get(await context.appPath());
    if (screen.isJson) return screen.json(app);
    await showUrl(context, new URL(args.path ?? '', await reachableUrl(context, app)).href, flags.print);
  },
});

/** `APP.localhost` works only on a host itself, so only a script there still gets it if the app has a better address. */
async function reachableUrl({ api, endpoint, screen, world }: Context, app: AppResource): Promise<URL> {
  const url = new URL(app.web_url);
  const isRemote =
    endpoint.kind === 'http' && !/^(127\.|localhost$|\[::1\])/.test(new URL(endpoint.base).hostname);
  const isOverSsh = world.stdout.isTTY === true && world.env['SSH_CONNECTION'] !== undefined;
  if (app.direct_url !== undefined) return new URL(app.direct_url);
  const isScriptOnHost = !isRemote && world.stdout.isTTY !== true;
  const best = urlToOpen(app);
  if (!isScriptOnHost && !isOnlyForHosts(best)) return new URL(best);
  if (!isOnlyForHosts(app.web_url) || !(isRemote || isOverSsh)) return url;
  const domains = await api.get(`/apps/${app.id}/domains`);
  const custom = domains.find(({ kind, hostname }) => kind === 'custom' && !hostname.startsWith('*.'));
  if (custom === undefined && app.local_url !== undefined) return new URL(app.local_url);
  if (custom === undefined) {
    // Not every user may read these.
    const tunnel = await Promise.all([api.get('/kith/cluster'), api.get('/kith/peers/~')]).then(
      ([cluster, self]) => tunnelTo(cluster, self, world.env),
      () => null,
    );
    screen.warn(
      tunnel === null
        ? 'This URL works only on the host itself. To reach apps from other devices: kith certs:cluster:add home.lan'
        : `The app is private until you add a domain. To reach it, keep this running on your own computer: ${tunnel.command}`,
    );
    return url;
  }
  url.hostname = custom.hostname;
  if (custom.acm_status === 'cert issued' || custom.sni_endpoint !== null) url.protocol = 'https:';
  return url;
}
