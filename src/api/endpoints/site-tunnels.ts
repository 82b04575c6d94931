import { json, post } from '../endpoint.ts';

export type TunnelResource = {
  /** Works once. After `Upgrade: kith-attach`, the connection speaks HTTP to the site's API. Send it no token. */
  readonly url: string;
};

export const siteTunnelEndpoints = {
  toHosts: post('/kith/sites/:site/tunnels', {
    title: "Connect to a site's API as an admin",
    needs: 'admin',
    result: json<TunnelResource>(),
  }),
  toApp: post('/kith/apps/:app/sites/:site/tunnels', {
    title: "Connect to a site's API, with your rights on the app",
    needs: 'view',
    scope: 'read',
    result: json<TunnelResource>(),
  }),
};
