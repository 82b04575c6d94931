import { existsSync, realpathSync, statSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** Environment variables that point to a file of trusted CA certificates. */
const KEYS = ['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE', 'GIT_SSL_CAINFO', 'PIP_CERT', 'CURL_CA_BUNDLE'];
const CERTIFICATE = /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]+-----END (?:TRUSTED )?CERTIFICATE-----/g;

type Env = Readonly<Record<string, string>>;

/** The existing CA files that `env` points to. */
export function certificateFiles(env: Env): readonly string[] {
  return [...new Set(KEYS.flatMap((key) => env[key] ?? []))].filter((path) => existsSync(path));
}

/**
 * Builds run as a separate user that cannot read the agent's files, so private CA files are copied to `dir`, without
 * any private keys in them. World-readable files stay in place, where the system keeps them up to date.
 * @returns the environment with the paths of the copies
 */
export async function shareCertificates(env: Env, dir: string): Promise<Env> {
  const shared: Record<string, string> = {};
  for (const key of KEYS) {
    const path = env[key];
    if (path === undefined || isOpenToAll(path)) continue;
    const text = await readFile(path, 'latin1').catch(() => '');
    const certificates = text.match(CERTIFICATE) ?? [];
    if (certificates.length === 0) continue;
    await mkdir(dir, { recursive: true, mode: 0o755 });
    const copy = join(dir, `${key}.pem`);
    await writeFile(copy, `${certificates.join('\n')}\n`, { mode: 0o644 });
    shared[key] = copy;
  }
  return { ...env, ...shared };
}

/** Whether every user can read this file and traverse its parent folders. */
function isOpenToAll(path: string): boolean {
  try {
    const real = realpathSync(path);
    if ((statSync(real).mode & 0o004) === 0) return false;
    for (let folder = dirname(real); folder !== '/'; folder = dirname(folder)) {
      if ((statSync(folder).mode & 0o001) === 0) return false;
    }
    return true;
  } catch {
    return false;
  }
}
