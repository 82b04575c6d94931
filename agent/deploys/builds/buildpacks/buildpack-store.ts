import { createHash, randomUUID } from 'node:crypto';
import { chown, cp, mkdir, open, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { getUrl } from '../../../../outside/get-url.ts';
import { gitCaEnv } from '../../../../outside/git-cas.ts';
import { replaceFolder } from '../../../../outside/replace.ts';
import type { UrlRules } from '../../../../src/lib/outside/url-rules.ts';
import { parseBuildpack, type BuildpackSource } from '../../../../src/deploys/builds/buildpack-choice.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import { hideUrlSecrets, shownUrl } from '../../../../src/lib/names/secret-url.ts';
import { matchesSum, recordSum, sumPath } from '../../../lib/files/folder-sum.ts';
import { addressOfRepository, isRedirect, redirected } from '../../lib/git-address.ts';
import type { GitAddress } from '../../lib/git-address.ts';
import { runInSandbox } from '../sandbox/run-in-sandbox.ts';
import type { Sandbox } from '../sandbox/sandbox.ts';
import { unpackSource } from '../source.ts';
import { exists } from '../../../lib/files/disk.ts';
import { isPresent } from '../../../lib/files/is-present.ts';

const FETCH_MS = 2 * 60_000;
const BYTES_MAX = 200 * 1024 * 1024;

const GIT_FETCH = readScript(import.meta.dirname, 'git-fetch.sh');

/** Fetches buildpacks and gives each build a writable copy. */
export class BuildpackStore {
  readonly #bundledDir: string;
  readonly #cacheDir: string;
  readonly #workDir: string;
  readonly #sandbox: Sandbox;
  readonly #env: Readonly<Record<string, string>>;

  constructor(parts: {
    bundledDir: string;
    cacheDir: string;
    /** Holds partial downloads. Emptied when the agent starts. */
    workDir: string;
    sandbox: Sandbox;
    env: Readonly<Record<string, string>>;
  }) {
    this.#bundledDir = parts.bundledDir;
    this.#cacheDir = parts.cacheDir;
    this.#workDir = parts.workDir;
    this.#sandbox = parts.sandbox;
    this.#env = parts.env;
  }

  /**
   * Copies the buildpack `text` to `target`. Remote buildpacks are fetched every time. If the fetch fails, this uses
   * the previous copy and calls `warn`.
   * @param rules the addresses that the buildpack's URL may point to
   */
  async copyTo(
    text: string,
    target: string,
    rules: UrlRules,
    signal: AbortSignal,
    warn: (line: string) => void,
  ): Promise<void> {
    const source = parseBuildpack(text);
    const from = await this.#locate(text, source, rules, signal, warn);
    const root = await packRoot(from);
    if (root === null) {
      throw new PlatformError(
        'build_failed',
        `"${shownUrl(text)}" is not a buildpack: it has no bin/compile`,
        {
          hint: 'A buildpack needs the executables bin/detect and bin/compile',
        },
      );
    }
    await cp(root, target, { recursive: true, filter: (path) => !path.endsWith('/.git') });
    // Bundled buildpacks share the scripts in `lib`.
    if (source.tag !== 'bundled') return;
    const lib = join(target, '..', 'lib');
    await cp(join(this.#bundledDir, 'lib'), lib, { recursive: true, force: true });
    const { mediaTypes } = await import('./media-types.ts');
    // An earlier buildpack of this build may have left a link there.
    const table = join(lib, 'mime.types');
    await rm(table, { recursive: true, force: true });
    await using file = await open(table, 'wx');
    await file.writeFile(mediaTypes());
    await file.chmod(0o644);
  }

  async #locate(
    text: string,
    source: BuildpackSource,
    rules: UrlRules,
    signal: AbortSignal,
    warn: (line: string) => void,
  ): Promise<string> {
    if (source.tag === 'bundled') return join(this.#bundledDir, source.name);
    if (source.tag === 'folder') return source.path;
    const kept = join(this.#cacheDir, createHash('sha256').update(text).digest('hex').slice(0, 32));
    const fresh = join(this.#workDir, randomUUID());
    await mkdir(this.#cacheDir, { recursive: true, mode: 0o711 });
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(FETCH_MS)]);
    try {
      await mkdir(fresh);
      if (source.tag === 'tar') await fetchTar(source.url, fresh, rules, deadline);
      else await this.#fetchGit(source, fresh, rules, deadline);
      await replaceFolder(kept, fresh);
      await recordSum(kept);
    } catch (cause) {
      await rm(fresh, { recursive: true, force: true });
      signal.throwIfAborted();
      const reason = hideUrlSecrets(messageOf(cause));
      if (cause instanceof PlatformError || !(await isUsable(kept))) {
        throw new PlatformError('build_failed', `Cannot fetch buildpack "${shownUrl(text)}": ${reason}`, {
          cause,
          hint:
            (cause instanceof PlatformError ? cause.hint : undefined) ??
            'Check its URL, and that this peer can reach it',
        });
      }
      warn(`Cannot fetch buildpack "${shownUrl(text)}" (${reason}): using the copy from the last build`);
    }
    return kept;
  }

  async #fetchGit(
    { url, ref }: { url: string; ref: string | null },
    dir: string,
    rules: UrlRules,
    signal: AbortSignal,
  ): Promise<void> {
    const address = await addressOfRepository(url, rules, this.#env);
    const said = await this.#runGit(address, ref, dir, signal);
    if (said === null) return;
    if (!isRedirect(said)) throw new Error(said);
    const next = await redirected(url, rules, signal);
    const again = await this.#runGit(await addressOfRepository(next, rules, this.#env), ref, dir, signal);
    if (again !== null) throw new Error(again);
  }

  /** Returns git's error message, or null on success. */
  async #runGit(
    { url, login, settings, env }: GitAddress,
    ref: string | null,
    dir: string,
    signal: AbortSignal,
  ): Promise<string | null> {
    // Git reads this file from $HOME. Arguments and environment variables would expose the credentials to other users.
    const loginFile = join(dir, '.git-credentials');
    if (login !== null) await writeFile(loginFile, `${login}\n`, { mode: 0o600 });
    const caFile = join(dir, '.git-cas.pem');
    const cas = await gitCaEnv(url, caFile, this.#env);
    const { uid } = this.#sandbox;
    if (uid !== null) {
      for (const path of login === null ? [dir] : [dir, loginFile]) await chown(path, uid, uid);
    }
    const said: string[] = [];
    try {
      const { status } = await runInSandbox(
        this.#sandbox,
        {
          script: GIT_FETCH,
          args: [dir, url, ref ?? 'HEAD', ...settings],
          env: { ...this.#env, ...env, ...cas, HOME: dir, GIT_TERMINAL_PROMPT: '0' },
          writable: [dir],
          readable: [],
          shown: [],
        },
        (line) => said.push(line),
        signal,
      );
      return status === 0 ? null : said.slice(-3).join('; ') || 'git failed';
    } finally {
      for (const path of [loginFile, caFile]) await rm(path, { force: true });
    }
  }
}

async function isUsable(kept: string): Promise<boolean> {
  const root = await packRoot(kept);
  if (root === null) return false;
  // A stored copy may lack its checksum, and be the last one.
  return isPresent(sumPath(kept)) ? matchesSum(kept) : (await stat(join(root, 'bin', 'compile'))).size > 0;
}

async function fetchTar(url: string, dir: string, rules: UrlRules, signal: AbortSignal): Promise<void> {
  const { status, body } = await getUrl(url, { rules, signal });
  if (status !== 200) {
    body.destroy();
    throw new Error(`the server responded with status ${status}`);
  }
  await unpackSource(body, dir, BYTES_MAX);
}

/** Finds the folder with `bin/compile`: `dir` itself, or the single top-level folder of a source archive. */
async function packRoot(dir: string): Promise<string | null> {
  const names = await readdir(dir).catch(() => []);
  const only = names.length === 1 && names[0] !== undefined ? [join(dir, names[0])] : [];
  for (const root of [dir, ...only]) if (await exists(join(root, 'bin', 'compile'))) return root;
  return null;
}
