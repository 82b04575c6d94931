import type { DatabaseEngine, ServerKind } from '../lib/databases/engines.ts';
import type { Readable } from 'node:stream';
import type { Server } from '../api/servers/server-status.ts';
import type { ScriptsVerdict } from '../data/databases/setup/judge-scripts.ts';
import type { ServerWish, SetupProgress, SetupStep } from '../data/databases/setup/setup-types.ts';
import type { AppId, PeerId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { UserEmail } from '../ledger/values.ts';
import type { OwnedVolume } from '../ledger/volumes/tied-volumes.ts';
import type { Arrival } from '../data/volumes/plan-arrival.ts';

/** Compares each server's slug with this agent's scripts. */
export interface ServerScripts {
  /** Null if no reachable host has the slug. */
  read(server: Server): Promise<ScriptsVerdict | null>;
  /** Null until the slug has been read. */
  known(server: Server): ScriptsVerdict | null;
}

/** Sets up the database servers that Kith runs. Any call may be repeated, or made on two peers at once. */
export interface Servers {
  readonly scripts: ServerScripts;
  /** Takes those of `steps` that remain. Does not wait for the server to start. */
  advance(
    kind: ServerKind,
    wish: ServerWish,
    steps: readonly SetupStep[],
    user: UserEmail,
  ): Promise<SetupProgress>;
  /** Deploys this agent's scripts unless they are current. Resolves once the primary runs them and is open. */
  update(app: AppId, user: UserEmail, signal: AbortSignal): Promise<void>;
  /**
   * Releases this agent's scripts in place of the slug that `server` shows, and does not wait for the restart.
   * @throws PlatformError if another slug was released meanwhile, or the primary could not start again
   */
  replaceScripts(server: Server): Promise<void>;
  /** Completes `planArrival` for any volume, by asking the host whether its programs can read a server's data. */
  checkArrival(owned: OwnedVolume, to: PeerId): Promise<Arrival>;
  /**
   * If a server's volume has got a backup's files, gives its add-ons their logins. Returns warnings, and refuses nothing,
   * because restoring a server's older data is the first step back from an upgrade.
   */
  finishRestore(owned: OwnedVolume, signal: AbortSignal): Promise<readonly string[]>;
  /** Whether this is an admin's new add-on, whose provider has neither a server nor other data. */
  startsFor(addon: Addon): boolean;
  /** Sets up the server for such an add-on. @throws PlatformError `setup_failed` if retrying would not help */
  startFor(addon: Addon, signal: AbortSignal): Promise<void>;
  /** This agent's scripts, as a tar archive. */
  source(engine: DatabaseEngine): Promise<Readable>;
}
