/*
 * Runs inside the Heroku CLI, through `node --require`. The CLI's own Node may be too old for TypeScript and `--import`.
 *
 * - After `kith heroku --env`, every Node program of the shell loads this file. It changes only Heroku's.
 * - A request with the cluster's token may go only to the peer. This also holds for plugins and later versions.
 * - The CLI has no setting for its registry: it puts `registry.` before HEROKU_HOST, which is a URL for Kith. This
 *   replaces that name in Docker's arguments and in the request for a manifest.
 */
const { existsSync, readFileSync, realpathSync } = require('node:fs');
const { basename, dirname, join } = require('node:path');
const {
  HEROKU_API_KEY: token = '',
  HEROKU_DATA_HOST,
  HEROKU_HOST,
  KITH_IN_HEROKU,
  KITH_REGISTRY,
} = process.env;
const peer = /^https:\/\/(localhost|127\.0\.0\.1):/.exec(HEROKU_HOST ?? '')?.[1];
const invalidRegistry = `registry.${HEROKU_HOST}`;

/** The CLI, or a program that it starts, such as its MCP server. */
function isHeroku(script) {
  if (!existsSync(script)) return false;
  if (basename(script) === 'heroku') return true;
  for (let folder = dirname(realpathSync(script)); folder !== dirname(folder); folder = dirname(folder)) {
    const file = join(folder, 'package.json');
    if (existsSync(file)) return /"name":\s*"(?:heroku"|@heroku(?:-cli)?\/)/.test(readFileSync(file, 'utf8'));
  }
  return false;
}

/** Names the alternative before the command has done half of its work. See `ownCommandFor`. */
function refuseCommand([name, ...words]) {
  const hints = new Map(Object.entries(require('./heroku-refusals.json')));
  if (!hints.has(name) || words.includes('--help') || words.includes('-h')) return;
  process.stderr.write(
    `Cannot run \`heroku ${name}\`: it would send the cluster's token to Heroku\n${hints.get(name)}\n`,
  );
  process.exit(1);
}

function mustStayHome(host, parts) {
  if (host === HEROKU_DATA_HOST)
    throw new Error(
      "This command needs Heroku's data services. See `kith help data` for Kith's own commands",
    );
  if (host === 'localhost' || host === '127.0.0.1') return;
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

function guardRequests() {
  const child = require('node:child_process');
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
}

// The user may have given this shell a token of Heroku's since, or removed only some of the variables.
const hasClusterToken = token.startsWith('kith-') || (token !== '' && peer !== undefined);
if (hasClusterToken && (KITH_IN_HEROKU !== undefined || isHeroku(process.argv[1] ?? ''))) {
  refuseCommand(process.argv.slice(2));
  guardRequests();
}
