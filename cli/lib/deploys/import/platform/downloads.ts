import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { backOffMs } from '../../../../../src/back-off.ts';
import { getUrl, type Got } from '../../../../../outside/get-url.ts';
import { gitCaEnv } from '../../../../../outside/git-cas.ts';
import { openLink } from '../../../../../outside/open-link.ts';
import { proxyFor } from '../../../../../src/lib/outside/proxy-for.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { World } from '../../../line/world.ts';
import { programOutput } from '../program-output.ts';
import type { SourceCode } from '../source.ts';
import { openGitWay } from '../../push/git-way.ts';
import { scratchFolder } from '../../../scratch-folder.ts';
import type { PlatformApi } from './platform-api.ts';

export type SignedUrl = {
  readonly url?: string | null | undefined;
  readonly checksum?: string | null | undefined;
};

const ATTEMPTS = 3;

/** Downloads without the token. Signed URLs expire, so each attempt asks the API for a new one. */
export async function* downloadSigned(
  locate: () => Promise<SignedUrl>,
  { pollMs, env }: Pick<World, 'pollMs' | 'env'>,
): AsyncGenerator<Uint8Array> {
  for (let attempt = 1; ; attempt += 1) {
    const { url, checksum } = await locate();
    const address = URL.parse(url ?? '');
    if (address === null || !/^https?:$/.test(address.protocol)) throw new CliError('The archive has no URL');
    const got = await getUrl(address.href, { rules: null, env }).catch((error: Error) => error);
    if (!(got instanceof Error)) {
      if (got.status < 300) return yield* verified(decoded(got), checksum ?? '');
      got.body.destroy();
    }
    const found =
      got instanceof Error
        ? `cannot be reached: ${got.message}`
        : `responded with status ${got.status}. The URL may have expired`;
    if (attempt === ATTEMPTS) throw new CliError(`"${address.host}" ${found}`);
    await sleep(backOffMs({ firstMs: pollMs, maxMs: ATTEMPTS * pollMs }, attempt, Math.random()));
  }
}

/** Object stores send a file that was uploaded compressed as it is. Errors reach the reader of the last stream. */
function decoded({ body }: Got): AsyncIterable<Uint8Array> {
  return body.headers['content-encoding'] === 'gzip' ? pipeline(body, createGunzip(), () => {}) : body;
}

async function* verified(bytes: AsyncIterable<Uint8Array>, checksum: string): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of bytes) {
    hash.update(chunk);
    yield chunk;
  }
  if (checksum.startsWith('SHA256:') && checksum.toLowerCase() !== `sha256:${hash.digest('hex')}`)
    throw new CliError('The download does not match its checksum');
}

/** @param url on the platform's own git host, because it gets the token */
export function gitCode(
  api: PlatformApi,
  url: string,
  commit: string | null | undefined,
): readonly SourceCode[] {
  if (commit == null || !/^[0-9a-f]{7,64}$/.test(commit)) return [];
  return [{ kind: 'source', version: commit, open: () => Promise.resolve(gitArchive(api, url, commit)) }];
}

async function* gitArchive(
  { access, world }: PlatformApi,
  url: string,
  commit: string,
): AsyncGenerator<Uint8Array> {
  using scratch = scratchFolder();
  const { token, ca } = access.endpoint;
  const [repo, caFile] = [join(scratch.path, 'repo'), join(scratch.path, 'ca.pem')];
  if (ca !== undefined) await writeFile(caFile, ca);
  // Without the user's git settings, nothing can rewrite the URL or store the token.
  const env = {
    PATH: world.env['PATH'],
    HOME: scratch.path,
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_TERMINAL_PROMPT: '0',
    GIT_HTTP_LOW_SPEED_LIMIT: '1',
    GIT_HTTP_LOW_SPEED_TIME: '120',
    ...(ca === undefined ? await gitCaEnv(url, caFile, world.env) : { GIT_SSL_CAINFO: caFile }),
    ...(await proxyEnv(new URL(url), ca, world.env)),
    LOGIN_HEADER: `Authorization: Basic ${Buffer.from(`git:${token}`).toString('base64')}`,
  };
  const settings = ['--config-env=http.extraHeader=LOGIN_HEADER', '-c', 'http.followRedirects=false'];
  // A pinned login has an address with `http:`, but must use TLS.
  await using way =
    ca !== undefined && url.startsWith('http:') ? await openGitWay(access.endpoint, world.env) : null;
  const from = way === null ? url : `${way.origin}${new URL(url).pathname}`;
  await text(programOutput('git', [...settings, 'clone', '--bare', '--quiet', '--', from, repo], env));
  const git = (...args: string[]): AsyncIterable<Buffer> =>
    programOutput('git', [`--git-dir=${repo}`, ...args], env);
  const files = await text(git('ls-tree', '-r', commit)).catch((cause: unknown) => {
    throw new CliError(
      `The git repository at ${access.label} lacks the commit ${commit.slice(0, 8)}. It may have been deployed from GitHub`,
      { cause },
    );
  });
  if (/^160000 /m.test(files)) throw new CliError('The repository has submodules');
  // A push deploys every file, but an archive would obey these attributes.
  await mkdir(join(repo, 'info'), { recursive: true });
  await writeFile(join(repo, 'info/attributes'), '* -export-ignore -export-subst\n');
  yield* git('-c', 'core.eol=lf', 'archive', '--format=tar.gz', commit);
}

/** Git cannot fall back from a proxy, so it gets one only if `send` would go that way. */
async function proxyEnv(
  url: URL,
  ca: string | undefined,
  env: World['env'],
): Promise<Readonly<Record<string, string>>> {
  // With a pinned login, git connects to a local forwarder.
  if (proxyFor(url, env) === null || (ca !== undefined && url.protocol === 'http:')) return {};
  const link = await openLink(url, { rules: null, env, ca: ca ?? null }).catch(() => null);
  link?.socket.destroy();
  return link === null || link.route.via === 'direct' ? {} : { all_proxy: link.route.proxy.href };
}
