import { messageOf } from '../../../../src/errors.ts';
import { unless } from '../../../lib/files/system-calls.ts';
import { ip, tryIp } from '../run.ts';
import { setSetting } from './borrowed-settings.ts';
import {
  announceMacvlan,
  createMacvlan,
  macvlanOf,
  macvlanSettings,
  put,
  remove,
  type Place,
} from './commands.ts';
import { answers, isFresh, witnessesOf, type Network } from './neighbours.ts';

/**
 * Puts the address on an interface of its own, and asks the neighbours through it. Wi-Fi bridges and many hypervisors
 * silently drop frames with a second MAC address, so only an answer proves that it works.
 * @returns false, with the interface removed, if it cannot be created or nobody answers
 */
export async function raiseMacvlan(place: Place, network: Network): Promise<boolean> {
  const name = macvlanOf(place.address);
  try {
    const [witnesses] = await Promise.all([
      witnessesOf(network, place.address),
      ip(createMacvlan(place)).catch(() => ip(remove(place), createMacvlan(place))),
    ]);
    for (const [path, value] of Object.entries(macvlanSettings(place))) setUnlessAbsent(path, value);
    loosenPathFilter(place);
    await ip(`link set ${name} up`, put(place), announceMacvlan(place));
    if (await answers(name, witnesses, { isProof: isFresh })) return true;
  } catch (error) {
    console.error(`Cannot use a macvlan interface. ${messageOf(error)}`);
  }
  await tryIp(remove(place));
  return false;
}

/**
 * Replies leave through the host's interface, which a strict reverse path filter would not allow. Call this repeatedly:
 * udev applies sysctl.d(5) to a new interface a moment later, and that may make every filter strict.
 */
export function loosenPathFilter({ address, mode }: Place): void {
  if (mode === 'macvlan') setUnlessAbsent(`ipv4/conf/${macvlanOf(address)}/rp_filter`, '2');
}

/** A kernel without IPv6 lacks its settings, and an interface can vanish. */
function setUnlessAbsent(path: string, value: string): void {
  unless(['ENOENT'], () => setSetting(path, value));
}
