import type { EntryNeeds } from '../../../../../src/api/entry-needs.ts';
import type { PeerResource } from '../../../../../src/api/hosts/peer.ts';
import type { AppPath, Known, ResultAt } from '../../../../../src/api/client.ts';
import type { Context } from '../../../line/context.ts';
import type { Plan, ServicePlan } from '../plan/plan-types.ts';
import type { LiveApp } from './live-app.ts';
import type { Installation } from './marker.ts';
import type { Storage } from './storage.ts';
import type { ConsentKind } from '../../../../../src/ledger/pipelines/setup-types.ts';

/** One step of a run. Steps come from comparing the plan with the cluster, so a later run does what is left. */
export type Change = {
  /** Never contains a secret. */
  readonly text: string;
  readonly apply: () => Promise<unknown>;
  /** The config vars that someone has changed by hand, and that the step changes back. */
  readonly undoneVars?: readonly string[];
  /** The new program may convert the data, or fail to read it. */
  readonly replacesImage?: boolean;
  /** It changes nothing that a task or a dependent service sees. */
  readonly isSetting?: boolean;
  /** Asked after the step: whether it revealed something that makes the remaining steps wrong. */
  readonly outdatesPlan?: () => Promise<boolean>;
};

export type UpOptions = {
  /** The host for new volumes and devices. */
  readonly peer?: string | undefined;
  /** Other users whose apps the run may take. */
  readonly owners?: readonly string[];
  /** What is granted without a question. */
  readonly allow?: readonly ConsentKind[];
  readonly pulls?: boolean;
  /** Also pulls an image that was rolled back. */
  readonly pullsHeld?: boolean;
  readonly isDryRun?: boolean;
  /** A dry run does not print its changes. */
  readonly isQuiet?: boolean;
  /** Never replaces a deployed image, for runs that make no backup first. */
  readonly keepsImages?: boolean;
  /** Keeps config vars that were changed by hand, such as a password that restored data needs. */
  readonly keepsEdits?: boolean;
  /** Awaited before a run that changes something. */
  readonly beforeChanges?: (steps: readonly Change[]) => Promise<void>;
  readonly staysStopped?: boolean;
  /** A stopped service starts with its earlier scale instead of one dyno. */
  readonly restoresScale?: boolean;
  /** An earlier comparison of this run has printed the warnings. */
  readonly isRepeated?: boolean;
  readonly splitsVolumes?: boolean;
  readonly copyMiBMax?: number;
  /** Local folders to copy again. */
  readonly recopied?: readonly string[];
  /** An installation keeps the changes that users make to its apps' config, size and image. */
  readonly catalogue?: Installation;
  /** What all services of a new installation need together. Their volumes go to one host that has it. */
  readonly needs?: EntryNeeds;
  /** The origins that Kith has filled in, by service. */
  readonly urls?: Readonly<Record<string, string>>;
};

/** A service, and what the cluster has of it. */
export type Comparison = Omit<LiveApp, 'app'> & {
  readonly context: Context;
  readonly options: UpOptions;
  /** With the names that its apps have in the cluster. */
  readonly plan: Plan;
  readonly service: ServicePlan;
  readonly path: AppPath;
  readonly isNew: boolean;
  readonly storage: Storage;
  /** All apps of the project. */
  readonly apps: readonly LiveApp[];
  readonly peers: readonly PeerResource[];
};

export function changeIf(isNeeded: boolean, text: string, apply: Change['apply']): readonly Change[] {
  return isNeeded ? [{ text, apply }] : [];
}

/** Reads a resource of the service's app. Null for an app that does not exist yet. */
export async function readLive<Path extends string>(
  { context, isNew }: Comparison,
  path: Known<'GET', Path>,
): Promise<ResultAt<'GET', Path> | null> {
  return isNew ? null : await context.api.get(path);
}
