/*
 * Runs inside the Heroku CLI, through `node --require`. The CLI's own Node may be too old for TypeScript and `--import`.
 *
 * - A request with the cluster's token may go only to the peer. This also holds for plugins and later versions.
 * - The CLI has no setting for its registry: it puts `registry.` before HEROKU_HOST, which is a URL for Kith. This
 *   replaces that name in Docker's arguments and in the request for a manifest.
 */
const child = require('node:child_process');
const { HEROKU_API_KEY: token, HEROKU_DATA_HOST, HEROKU_HOST, KITH_REGISTRY } = process.env;
const peer = new URL(HEROKU_HOST).hostname;
const invalidRegistry = `registry.${HEROKU_HOST}`;

function mustStayHome(host, parts) {
  if (host === HEROKU_DATA_HOST)
    throw new Error(
      "This command needs Heroku's data services. See `kith help data` for Kith's own commands",
    );
  if (host === peer || host === 'localhost' || host === '127.0.0.1') return;
  const text = JSON.stringify(parts);
  const logins = [...text.matchAll(/basic ([\w+/=]+)/gi)].map(([, each]) =>
    Buffer.from(each, 'base64').toString(),
  );
  if ([text, ...logins].some((each) => each.includes(token) || each.includes(encodeURIComponent(token))))
    throw new Error(`Kith stopped this command from sending the cluster's token to ${host}`);
}

/** Wraps `request` or `get`, which take a URL, options, or both. */
function guarded(send) {
  return (...given) => {
    const args = given.map((arg) => (arg?.hostname === invalidRegistry ? { ...arg, hostname: peer } : arg));
    const [first, second] = args;
    const url = typeof first === 'string' || first instanceof URL ? new URL(first) : undefined;
    const { hostname, host, path, auth, headers } = (url === undefined ? first : second) ?? {};
    mustStayHome(hostname ?? url?.hostname ?? host ?? 'localhost', [url, path, auth, headers]);
    return send(...args);
  };
}

for (const client of [require('node:http'), require('node:https')])
  Object.assign(client, { request: guarded(client.request), get: guarded(client.get) });

const { fetch } = globalThis;
if (fetch !== undefined) {
  globalThis.fetch = async (input, init) => {
    const url = new URL(input.url ?? input);
    mustStayHome(url.hostname, [url, [...new Headers(init?.headers ?? input.headers)]]);
    return await fetch(input, init);
  };
}

const { spawn } = child;
if (KITH_REGISTRY !== undefined) {
  child.spawn = (program, args, ...rest) =>
    spawn(
      program,
      program === 'docker' ? args.map((arg) => arg.replace(invalidRegistry, KITH_REGISTRY)) : args,
      ...rest,
    );
}

require('node:module').syncBuiltinESMExports();
