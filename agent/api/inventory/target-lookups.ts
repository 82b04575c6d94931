import type { Logger } from 'pino';
import { networksOfThisHost, resolveOutside } from '../../../outside/resolve-outside.ts';
import { hostnamesOf, type Network, type Networks } from '../../../src/api/inventory/target-networks.ts';
import { storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import type { View } from '../../../src/ledger/view.ts';
import { isNear } from '../../../src/lib/outside/url-rules.ts';
import { RecentResults } from './recent-results.ts';

const KEEP_MS = 5 * 60_000;
/** `doctor` must stay quick while the uplink is down. */
const LOOKUP_MS = 2_000;

/** Tells backup targets on the internet from those in the private network. It connects to none of them. */
export class TargetLookups {
  readonly #log: Logger;
  readonly #recent = new RecentResults<Network | null>(KEEP_MS);

  constructor(log: Logger) {
    this.#log = log;
  }

  async networks(view: View): Promise<Networks> {
    const names = new Set(storedBackups(view).flatMap(({ schedule }) => hostnamesOf(view, schedule.target)));
    const found = new Map<string, Network>();
    await Promise.all(
      [...names].map(async (name) => {
        const network = await this.#recent.get(name, () => this.#lookUp(name));
        if (network !== null) found.set(name, network);
      }),
    );
    return found;
  }

  async #lookUp(host: string): Promise<Network | null> {
    try {
      const addresses = await resolveOutside(host, 0, null, AbortSignal.timeout(LOOKUP_MS));
      return addresses.some((address) => isNear(address, networksOfThisHost())) ? 'private' : 'public';
    } catch (err) {
      // The answer about a fire then says that the name does not resolve.
      this.#log.debug({ host, err }, 'cannot resolve hostname');
      return null;
    }
  }
}
