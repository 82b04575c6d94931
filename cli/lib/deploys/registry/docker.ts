import { Child, NO_DEADLINE, type RunError } from '../../../../outside/run.ts';
import { targetOf, writeCa } from '../../heroku/heroku-access.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

/** The peer's address as it appears in image names. */
export async function registryOf(context: Context): Promise<string> {
  const { host, port } = await targetOf(context);
  const name = host.includes(':') ? `[${host}]` : host;
  // Docker takes a name with neither a dot nor a port for an account on Docker Hub.
  return port === 443 && name.includes('.') ? name : `${name}:${port}`;
}

/**
 * Runs Docker's CLI. With `--json`, all its output goes to stderr.
 * @throws CliError if it fails
 */
export async function docker(context: Context, args: readonly string[], input: string = ''): Promise<void> {
  const { world, screen } = context;
  // Docker shows the progress of layers only on a terminal.
  const stdout = world.stdout.isTTY === true && !screen.isJson ? 'inherit' : 'pipe';
  const child = new Child('docker', args, {
    ...NO_DEADLINE,
    cwd: world.cwd,
    env: world.env,
    input,
    stdio: ['pipe', stdout, 'pipe'],
    onStderr: (text) => world.stderr.write(text),
  });
  for await (const text of child.stdout.setEncoding('utf8')) screen.output(text as string);
  const cause = await child.ended.catch((error: RunError) => error);
  if (cause === undefined) return;
  if (cause.tag !== 'failed')
    throw new CliError('Cannot run `docker`', {
      hint: 'Install Docker, or deploy the Dockerfile with `git push`',
      cause,
    });
  // A build talks only to other registries.
  const hint = args[0] === 'build' ? undefined : await hintFor(context, cause.stderr);
  throw new CliError(`\`docker ${args[0]}\` failed`, { hint });
}

async function hintFor(context: Context, complaint: string): Promise<string | undefined> {
  if (/no basic auth credentials|unauthorized/i.test(complaint)) return 'Log in with `kith container:login`';
  if (/x509: (?:certificate is valid for|cannot validate)/.test(complaint))
    return "The peer's certificate does not cover this name. Pass --host with the API address from `kith peers:info`";
  if (!complaint.includes('unknown authority')) return undefined;
  const ca = shellQuote(await writeCa(context));
  const folder = `certs.d/${shellQuote(await registryOf(context))}`;
  return [
    "Docker does not trust the cluster's CA yet. On Linux, run:",
    `  sudo install -D -m 644 ${ca} /etc/docker/${folder}/ca.crt`,
    `For Docker Desktop, copy that file to ~/.docker/${folder}/ca.crt and restart Docker`,
  ].join('\n');
}
