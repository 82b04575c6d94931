import { resolve } from 'node:path';
import { decodeText } from '../../../../../src/lib/text/decode-text.ts';
import { hasProtocol, parseBase, parseHost } from '../../../api/endpoint.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { readWhole } from '../../../line/read-whole.ts';
import type { World } from '../../../line/world.ts';
import type { PlatformAccess } from './platform-api.ts';

/** Uses KITH_FROM_TOKEN or a saved login. KITH_TOKEN belongs to the destination, and must not reach the source. */
export async function clusterAccess(
  { env, cwd }: World,
  from: string,
  caFile: string | undefined,
): Promise<PlatformAccess> {
  const base = parseBase(from);
  const label = new URL(base).host;
  const found = parseHost(from, { ...env, KITH_TOKEN: undefined });
  const saved = found.kind === 'http' ? found : { base, token: null, ca: undefined };
  const token = env['KITH_FROM_TOKEN']?.trim() || saved.token;
  const loginHint = 'Run `kith tokens:create --mine` in that cluster, and set KITH_FROM_TOKEN';
  if (token === null) throw new UsageError(`No token found for "${label}"`, loginHint);
  if (caFile !== undefined && hasProtocol(from) && !base.startsWith('https:'))
    throw new UsageError('--from-ca needs an https:// address');
  const ca = caFile === undefined ? saved.ca : readCa(resolve(cwd, caFile));
  return {
    label,
    loginHint,
    endpoint: { kind: 'http', base: saved.base, token, ...(ca === undefined ? {} : { ca }) },
  };
}

function readCa(path: string): string {
  const pem = decodeText(readWhole(path));
  if (/-----BEGIN CERTIFICATE-----\r?\n/.test(pem)) return pem;
  throw new UsageError(
    `"${path}" is not a PEM certificate`,
    'In the other cluster, run: kith cluster --json | jq -r .ca_cert',
  );
}
