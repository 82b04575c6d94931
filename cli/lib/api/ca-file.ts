import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFileSync } from '../../../outside/replace.ts';
import { decodeText } from '../../../src/lib/text/decode-text.ts';
import { CliError } from '../line/cli-error.ts';
import { readWhole } from '../line/read-whole.ts';
import type { World } from '../line/world.ts';
import { localPath } from '../local-name.ts';
import { loginsPath } from './logins.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The file from which git, Docker and the Heroku CLI get a cluster's CA. */
export function caFilePath(env: World['env'], cluster: string): string {
  return localPath(dirname(loginsPath(env)), `ca-${cluster}.pem`);
}

/** Writes the CA first, then the certificates in the files `others`, except for the CA that it replaces. */
export function writeCaFile(file: string, ca: string, others: readonly (string | undefined)[]): void {
  const [former] = readCertificates(file);
  const kept = others.flatMap(readCertificates).filter((each) => each !== former);
  const certificates = new Set([...(ca.match(CERTIFICATE) ?? []), ...kept]);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFileSync(file, `${[...certificates].join('\n')}\n`, {
    mode: 0o644,
    draft: `${file}.${process.pid}.new`,
  });
}

export function readCertificates(file: string | undefined): readonly string[] {
  if (file === undefined || file === '') return [];
  try {
    return decodeText(readWhole(file)).match(CERTIFICATE) ?? [];
  } catch (error) {
    // An unreadable file contributes no certificates.
    if (error instanceof CliError) return [];
    throw error;
  }
}
