import { PlatformError } from '../../../src/errors.ts';
import { reasonOf } from '../../lib/docker/engine.ts';
import { runHostScript, type HostHelper } from './host-script.ts';
import type { DynoNetwork } from './network.ts';

/**
 * Opens this peer's ports in the bridge's firewall (firewall.ts). Each peer has its own chain, because peers that share
 * an Engine also share the bridge. The chain is replaced atomically. Arguments: the bridge, its gateway, the peer, and
 * the TCP ports. With no ports, the chain is removed.
 */
const SCRIPT = `
set -eu
PATH=/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin
in=KITH-IN-$1 gateway=$2 chain=KITH-TCP-$3; shift 3
if [ $# = 0 ]; then
  iptables -w 10 -n -L "$chain" >/dev/null 2>&1 || exit 0
  while iptables -w 10 -D "$in" -d "$gateway" -p tcp -j "$chain" 2>/dev/null; do :; done
  iptables -w 10 -F "$chain"
  iptables -w 10 -X "$chain"
  exit 0
fi
{
  echo '*filter'
  echo ":$chain - [0:0]"
  for port in "$@"; do echo "-A $chain -p tcp -m tcp --dport $port -j ACCEPT"; done
  echo COMMIT
} | iptables-restore -w 10 --noflush
iptables -w 10 -C "$in" -d "$gateway" -p tcp -j "$chain" 2>/dev/null ||
  iptables -w 10 -I "$in" 1 -d "$gateway" -p tcp -j "$chain"
`;

/** Controls which TCP ports dynos can reach on the gateway. Existing rules stay until the first `allow`. */
export class PortGate {
  readonly #network: DynoNetwork;
  readonly #helper: HostHelper;
  #wanted: readonly number[] | null = null;
  #last: Promise<void> = Promise.resolve();

  constructor(network: DynoNetwork, helper: HostHelper) {
    this.#network = network;
    this.#helper = helper;
  }

  /**
   * Allows exactly these ports, and remembers them for `restore`.
   * @throws PlatformError `unavailable`
   */
  async allow(numbers: readonly number[]): Promise<void> {
    this.#wanted = numbers;
    await this.restore();
  }

  /** Reapplies the ports from the last `allow`. */
  async restore(): Promise<void> {
    // Runs are serialized and each reads the latest ports, so the last run leaves the right rules.
    const run = this.#last.then(() => this.#apply());
    this.#last = run.catch(() => {});
    await run;
  }

  async #apply(): Promise<void> {
    if (this.#wanted === null) return;
    const { bridge, gateway } = this.#network;
    try {
      await runHostScript(
        SCRIPT,
        [bridge, gateway, this.#helper.peer, ...this.#wanted.map(String)],
        this.#helper,
      );
    } catch (cause) {
      const message = `Cannot open internal ports to dynos on "${bridge}": ${reasonOf(cause)}`;
      throw new PlatformError('unavailable', message, {
        hint: 'Check that iptables is installed on this host',
        cause,
      });
    }
  }
}
