import type { DynoPort } from '../../../../src/interfaces/runtime.ts';
import { UsageError } from '../../line/cli-error.ts';

export type PortPair = { readonly local: number; readonly remote: DynoPort };

const FORMS =
  'Write PORT or LOCAL:REMOTE, with commas between several, as in 4000,9000:9001. For $PORT, write 8080:PORT';

/** Parses Heroku's list, such as `4000,9000:9001`. */
export function parsePorts(text: string): readonly PortPair[] {
  const pairs = text.split(',').map((word): PortPair => {
    const [local = '', remote = local, ...extra] = word.trim().split(':');
    if (extra.length > 0 || local === '' || remote === '')
      throw new UsageError(`Invalid port "${word}"`, FORMS);
    return {
      local: parsePort(local, FORMS),
      remote: /^\$?PORT$/.test(remote) ? 'PORT' : parsePort(remote, FORMS),
    };
  });
  const twice = pairs.find(({ local }, at) => pairs.findIndex((other) => other.local === local) < at);
  if (twice !== undefined) throw new UsageError(`The local port ${twice.local} is listed twice`, FORMS);
  return pairs;
}

export function parsePort(text: string, hint?: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535) return Number(text);
  throw new UsageError(`Expected a port from 1 to 65535, got "${text}"`, hint);
}
