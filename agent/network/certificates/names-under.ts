import { coversName } from '../../../src/lib/names/covers-name.ts';
import type { View } from '../../../src/ledger/view.ts';
import { bucketsOf } from '../../../src/lib/collections/bucket-map.ts';
import { joined } from '../../../src/lib/collections/from-values.ts';

/** Keeps the handshake small. */
const DEEP_NAMES_MAX = 100;

/** A wildcard covers one label, so deeper custom domains are listed too. */
export function namesUnder(domain: string, view: View): readonly string[] {
  const deep = joined(bucketsOf(view.domains).map((bucket) => deepNames(domain, bucket)));
  return [domain, `*.${domain}`, ...deep.toSorted().slice(0, DEEP_NAMES_MAX)];
}

const known = new WeakMap<object, { readonly domain: string; readonly names: readonly string[] }>();

function deepNames(domain: string, bucket: View['domains']): readonly string[] {
  const found = known.get(bucket);
  if (found?.domain === domain) return found.names;
  const wildcard = `*.${domain}`;
  const names = [...bucket.keys()].filter(
    (name) => name.endsWith(`.${domain}`) && name !== wildcard && !coversName(wildcard, name),
  );
  known.set(bucket, { domain, names });
  return names;
}
