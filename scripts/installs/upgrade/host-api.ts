import type { Kith } from '../../../test/hosts/upgrades/furnish.ts';
import type { LabHost } from '../lab-host.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

export type HostApi = { readonly kith: Kith; readonly call: <T>(path: string) => Promise<T> };

const GET = 'sudo curl -fsS -m 60 --unix-socket /var/lib/kith/kith.sock http://kith';

/** A host's installed command, and its agent's API. */
export function hostApi(host: LabHost): HostApi {
  return {
    kith: (args) => host.sh(`kith ${args.map(shellQuote).join(' ')}`),
    call: async <T>(path: string): Promise<T> => JSON.parse(await host.sh(GET + path)) as T,
  };
}
