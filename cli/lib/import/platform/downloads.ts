import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { unescape } from 'node:querystring';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { CliError } from '../../line/cli-error.ts';
import { programOutput } from '../program-output.ts';
import type { SourceCode } from '../source.ts';
import { openGitWay } from '../../deploy/git-way.ts';
import { scratchFolder } from '../../scratch-folder.ts';
import type { PlatformApi } from './platform-api.ts';

export type SignedUrl = {
  readonly url?: string | null | undefined;
  readonly checksum?: string | null | undefined;
};

const ATTEMPTS = 3;

/** Downloads without the token. Signed URLs expire, so each attempt asks the API for a new one. */
export async function* downloadSigned(
  locate: () => Promise<SignedUrl>,
  pauseMs: number,
): AsyncGenerator<Uint8Array> {
  for (let attempt = 1; ; attempt += 1) {
    const { url, checksum } = await locate();
    const address = URL.parse(url ?? '');
    if (address === null || !/^https?:$/.test(address.protocol)) throw new CliError('The archive has no URL');
    const response = await fetchWithLogin(address).catch(() => null);
    if (response?.ok === true && response.body !== null)
      return yield* verified(response.body, checksum ?? '');
    await response?.body?.cancel();
    const found =
      response === null
        ? 'cannot be reached'
        : `responded with status ${response.status}. The URL may have expired`;
    if (attempt === ATTEMPTS) throw new CliError(`"${address.host}" ${found}`);
    await sleep(pauseMs * attempt);
  }
}

/** `fetch` rejects a URL with a login, which builds from private repositories have. */
function fetchWithLogin({ href, username, password }: URL): Promise<Response> {
  if (username + password === '') return fetch(href);
  const login = Buffer.from(unescape(`${username}:${password}`)).toString('base64');
  const address = Object.assign(new URL(href), { username: '', password: '' });
  return fetch(address, { headers: { authorization: `Basic ${login}` } });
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
    GIT_SSL_CAINFO: ca === undefined ? undefined : caFile,
    LOGIN_HEADER: `Authorization: Basic ${Buffer.from(`git:${token}`).toString('base64')}`,
  };
  const settings = ['--config-env=http.extraHeader=LOGIN_HEADER', '-c', 'http.followRedirects=false'];
  // A pinned login has an address with `http:`, but must use TLS.
  await using way = ca !== undefined && url.startsWith('http:') ? await openGitWay(access.endpoint) : null;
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
  yield* git('archive', '--format=tar.gz', commit);
}
