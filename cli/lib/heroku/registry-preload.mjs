/*
 * Runs inside the Heroku CLI, through `node --import`. The CLI has no setting for its registry: it puts `registry.` before
 * HEROKU_HOST, which is a URL for Kith. This replaces that name in Docker's arguments and in the request for a manifest.
 * The CLI's own Node may be too old for TypeScript, so this is JavaScript.
 */
import child from 'node:child_process';
import https from 'node:https';
const { HEROKU_HOST, KITH_REGISTRY } = process.env;
const invalid = 'registry.' + HEROKU_HOST;
const { spawn } = child;
const { request } = https;
child.spawn = (program, args, ...rest) =>
  spawn(
    program,
    program === 'docker' ? args.map((arg) => arg.replace(invalid, KITH_REGISTRY)) : args,
    ...rest,
  );
https.request = (options, ...rest) =>
  request(
    options?.hostname === invalid ? { ...options, hostname: new URL(HEROKU_HOST).hostname } : options,
    ...rest,
  );
