import { writeFile } from 'node:fs/promises';
import { run } from './run.ts';
import type { Env } from '../src/lib/outside/proxy-for.ts';
import { certificatesIn, trustedCas } from './trusted-context.ts';

const CONFIG_MS = 10_000;

/**
 * Makes git trust what `send` trusts, because git reads neither NODE_EXTRA_CA_CERTS nor SSL_CERT_FILE. It keeps the CAs
 * that `env` or the host's git settings give to git alone.
 * @param file where to write the certificates
 * @returns variables to add to git's environment
 */
export async function gitCaEnv(
  url: string,
  file: string,
  env: Env,
): Promise<Readonly<Record<string, string>>> {
  if (!url.startsWith('https:')) return {};
  const own = env['GIT_SSL_CAINFO'] ?? (await configuredCaFile(url));
  const cas = new Set([...trustedCas(), ...certificatesIn(own)].map((pem) => `${pem.trim()}\n`));
  await writeFile(file, [...cas].join(''), { mode: 0o644 });
  return { GIT_SSL_CAINFO: file };
}

async function configuredCaFile(url: string): Promise<string> {
  const args = ['config', '--system', '--get-urlmatch', 'http.sslCAInfo', url];
  // Git fails if the setting is absent.
  return (await run('git', args, { withinMs: CONFIG_MS }).catch(() => '')).trim();
}
