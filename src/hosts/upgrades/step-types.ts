import type { UpgradeStepResource } from '../../api/hosts/upgrade-step.ts';
import type { WatchedServer } from '../../api/servers/watched-servers.ts';
import type { ScriptsVerdict } from '../../data/databases/setup/judge-scripts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import type { VolumeId } from '../../ids.ts';
import type { Command } from '../../ledger/command.ts';
import type { Sealed } from '../../ledger/values.ts';

export type StepServer = WatchedServer & {
  /** Null while no reachable host has the server's slug. */
  readonly scripts: ScriptsVerdict | null;
  /** The version of this agent's scripts. */
  readonly shipped: string;
};

/** What the steps are found in. `agent/lib/step-sight.ts` collects it. */
export type StepSight = {
  readonly view: View;
  readonly peers: readonly PeerStatus[];
  readonly servers: readonly StepServer[];
  /** The volumes that this host has measured. */
  readonly volumeBytes?: ReadonlyMap<VolumeId, number> | undefined;
  readonly isSamePassphrase?: (a: Sealed, b: Sealed) => boolean;
  /** This agent's own build. */
  readonly build?: string;
  /** This host's setting `--protection`. */
  readonly foundsWithPolicy?: boolean | undefined;
  /** Wall-clock ms. */
  readonly now: number;
};

/** One way in which the cluster differs from a new one. */
export type Difference = {
  /** Follows the kind in the step's id, if the kind has several steps. */
  readonly subject?: string;
  /** What the step would install, such as a hash of scripts. An order covers only the target that it was given for. */
  readonly target?: string;
  /** `declined` is an admin's own choice, which Kith replaces only if the step is asked for by name. */
  readonly state: 'pending' | 'manual' | 'blocked' | 'declined';
  readonly note: string | null;
  readonly command?: UpgradeStepResource['command'];
};

/** The texts are sentences without the last full stop. The manual's page on upgrades is generated from them. */
export type UpgradeStep = {
  readonly gain: string;
  readonly cost: string;
  readonly forScripts: string;
  /** A page in `docs/`, with its anchor. */
  readonly docs: string;
  /** Must find a step until its work is complete, because an order ends once its step is not found. */
  readonly find: (sight: StepSight) => readonly Difference[];
  /** For a step that is one write to the ledger, and so needs no performer. `zone` is the host's time zone. */
  readonly write?: (view: View, zone: string) => Command;
};

/** An order for the step that is open or has failed. */
export type Given = { readonly tag: 'ordered' | 'failed'; readonly target: string } | null;
