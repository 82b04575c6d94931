/* Like Kith, each rival has one proxy beside the dyno, and one that reaches the first over mutual TLS. */
import { freePort } from '../../../../test/helpers/free-port.ts';
import {
  caddyProxy,
  CADDY_GLOBALS,
  NGINX_NEAR,
  NGINX_PROXY,
  nginxConfig,
  nginxUpstream,
} from '../configs.ts';
import { PROXY_CORE } from '../cores.ts';
import { CADDY, NGINX, starterIn, waitUntilServing, type Entrance } from '../rivals.ts';

/** `far` counts the time of both proxies. */
export type Pair = { readonly name: string; readonly local: Entrance; readonly far: Entrance };

/** `plain` only shows that the proxy has started. `link` is the port for the other proxy. */
type Ports = { readonly plain: number; readonly tls: number; readonly link: number };
type Config = (name: string, own: Ports, upstreamPort: number, isLink: boolean) => string;

const RIVALS = [
  { name: 'nginx', command: NGINX, config: nginx },
  { name: 'Caddy', command: CADDY, config: caddy },
] as const satisfies readonly { name: string; command: string; config: Config }[];

/** Starts nginx and Caddy in front of the dyno. They run until `owner` is disposed. */
export async function startPairs(
  dir: string,
  dynoPort: number,
  owner: AsyncDisposableStack,
): Promise<readonly Pair[]> {
  const start = starterIn(dir, owner);
  const pairs: Pair[] = [];
  for (const { name, command, config } of RIVALS) {
    const startOne = async (place: string, to: number, isLink: boolean): Promise<Ports & { pid: number }> => {
      const own = { plain: await freePort(), tls: await freePort(), link: await freePort() };
      const id = `${name}-${place}`;
      const pid = start(id, command, config(id, own, to, isLink), PROXY_CORE);
      await waitUntilServing(dir, id, own.plain);
      return { ...own, pid };
    };
    const home = await startOne('home', dynoPort, false);
    const away = await startOne('away', home.link, true);
    pairs.push({
      name,
      local: { port: home.tls, pids: [home.pid] },
      far: { port: away.tls, pids: [away.pid, home.pid] },
    });
  }
  return pairs;
}

/** Streams like Kith, with buffers as large as Kith's. */
function nginx(name: string, own: Ports, upstreamPort: number, isLink: boolean): string {
  const location = `location / { proxy_pass ${isLink ? 'https' : 'http'}://next; }`;
  return nginxConfig(
    name,
    `${nginxUpstream('next', upstreamPort)}
  client_max_body_size 0; client_body_buffer_size 256k; proxy_request_buffering off;
  proxy_buffering off; proxy_buffer_size 256k; proxy_buffers 4 256k;
  ssl_protocols TLSv1.3; ssl_certificate peer.pem; ssl_certificate_key peer.pem.key;
  proxy_ssl_protocols TLSv1.3; proxy_ssl_certificate peer.pem; proxy_ssl_certificate_key peer.pem.key;
  proxy_ssl_verify on; proxy_ssl_trusted_certificate peer.pem; proxy_ssl_name localhost;
  ${NGINX_NEAR}
  server { listen 127.0.0.1:${own.plain}; listen 127.0.0.1:${own.tls} ssl http2; ${location} }
  server {
    listen 127.0.0.1:${own.link} ssl; ssl_verify_client on; ssl_client_certificate peer.pem;
    ${NGINX_PROXY} access_log off; ${location}
  }`,
  );
}

function caddy(_name: string, own: Ports, upstreamPort: number, isLink: boolean): string {
  const proxy = caddyProxy(own.tls, upstreamPort, isLink);
  return `${CADDY_GLOBALS}
:${own.plain} {
  ${proxy}
}
https://:${own.tls} {
  tls peer.pem peer.pem.key
  ${proxy}
}
https://:${own.link} {
  bind 127.0.0.1
  tls peer.pem peer.pem.key {
    client_auth {
      trusted_ca_cert_file peer.pem
    }
  }
  reverse_proxy 127.0.0.1:${upstreamPort}
}
`;
}
