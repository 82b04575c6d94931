import type { Place } from '../place.ts';

/** Why a host cannot hold a floating address. */
export const ADDRESS_OBSTACLES = [
  /** None of the host's connected Ethernet or Wi-Fi networks contains the address. A pulled cable also gives this. */
  'other-network',
  /** The address is one of the host's own, or its network's first or broadcast address. */
  'reserved',
  /** The agent's `host` setting keeps it from listening on the address. */
  'not-listening',
  /** Neither the gateway nor another known neighbour answers. */
  'cut-off',
  /** `sudo kith service:install` fixes these two. */
  'no-helper',
  'old-helper',
  /** The helper runs but failed, for example because `ip` is missing. */
  'helper-failed',
] as const;
export type AddressObstacle = (typeof ADDRESS_OBSTACLES)[number];

export type AddressSurvey =
  | { readonly tag: 'able' }
  | { readonly tag: 'unable'; readonly obstacle: AddressObstacle; readonly reason: string };

/** For each address that a live peer hands over, that peer's own addresses (`hosts` in its facts). */
export type FormerHolders = Readonly<Record<string, readonly string[]>>;

/**
 * Puts floating addresses on this host's network. Addresses are in canonical form, without a prefix length.
 * Disposing the holder leaves them in place.
 */
export interface AddressHolder extends AsyncDisposable {
  /**
   * Never rejects. The first three obstacles are found without the helper. The rest costs about 20 ms of CPU, so call it
   * after a change, before a claim, and otherwise about once a minute.
   */
  survey(address: string): Promise<AddressSurvey>;
  /** Whether another device answers ARP or NDP for the address. A "no" takes 0.3 s. Rejects if this host cannot ask. */
  isAnswered(address: string): Promise<boolean>;
  /**
   * Holds exactly these addresses, and announces the new ones. They stay while the router answers, even without an agent.
   * They are dropped within 3 s if it dies or freezes or the link goes down, and return only with another call.
   *
   * In a planned handover, the new holder calls this first and names the former one, which then gives the address up.
   * Connections to the former holder keep working for a minute.
   * @returns the addresses now held, without those that could not be added. Rejects if the helper is needed and missing.
   */
  hold(addresses: readonly string[], formerHolders?: FormerHolders): Promise<readonly string[]>;
  /** The addresses held now, such as those that the previous agent left. Empty without a helper. */
  held(): Promise<readonly string[]>;
  /** Calls `handler` with the remaining addresses after some were dropped without a call to `hold`. */
  onDropped(handler: (held: readonly string[]) => void): void;
  /** Tells the network again that a held address is here, several times over 5 s. */
  announce(address: string): Promise<void>;
  /**
   * Names the agents that could take a held address. Call it once a minute: 150 s after the last call, the address is
   * dropped if one of them accepts a connection.
   */
  setStandbys(address: string, standbys: readonly Place[]): Promise<void>;
}
