import type { AppId, PeerId, VolumeId } from '../ids.ts';

/** What the router of a host without an agent reveals. */
export type SignsOfLife = {
  /** Its router answers. */
  readonly isOn: boolean;
  /** The router takes orders to stop dynos. One that does not know this host does not. */
  readonly obeys: boolean;
  /** The apps that still have dynos there. */
  readonly apps: readonly AppId[];
};

/** `silent`: no router answers. `running`: one does, but it has not confirmed that the dynos have exited. */
export type StopOutcome = 'stopped' | 'silent' | 'running';

/** The old host does not start the dynos again before this is disposed. Write the takeover first. */
export type Stop = Disposable & { readonly outcome: StopOutcome };

/** Hosts whose agent is silent, but whose router and dynos may still run. See `src/peer/leases/stop-orders.ts`. */
export interface OldHosts {
  /** Takes a few seconds at most, and never rejects. */
  look(peer: PeerId): Promise<SignsOfLife>;
  /** Stops the host's dynos on these volumes, before a takeover by command. */
  stop(peer: PeerId, volumes: readonly VolumeId[]): Promise<Stop>;
  /** Makes a removed host stop all its dynos, and give up its floating addresses. */
  dismiss(peer: PeerId): Promise<StopOutcome>;
  /**
   * Lets the live hosts run the volumes that a takeover on this dead host had stopped.
   * @returns notes for the user
   */
  overrule(peer: PeerId): Promise<readonly string[]>;
}
