import { dataParts } from './data-parts.ts';
import { dynoParts } from './dyno-parts.ts';
import { networkParts } from './network-parts.ts';
import type { AppSetup, Part, Secrets } from './setup-types.ts';

/** The things that `kith` and the formation ask for. Within a stage, each may rely on those before it. */
export function partsOf(setup: AppSetup, secrets: Secrets = {}): readonly Part[] {
  const parts = [
    ...networkParts(setup.kith, secrets),
    ...dataParts(setup.kith, secrets),
    ...dynoParts(setup, secrets),
  ];
  return [...new Map(parts.map((part) => [part.key, part])).values()];
}
