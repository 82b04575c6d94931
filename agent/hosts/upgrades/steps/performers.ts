import type { FoundStep, StepKind } from '../../../../src/hosts/upgrades/upgrade-steps.ts';
import {
  addFollower,
  separateRedis,
  startHistory,
  updateScripts,
  type ServerParts,
} from './server-performers.ts';

/** The duty passes all of the agent's services. */
export type PerformerParts = ServerParts;

/**
 * Returns once the step is done, and throws if it has failed. It must bound its waits, finish what an interrupted run
 * began, and be safe to run on two hosts at once.
 */
export type Performer = (parts: PerformerParts, step: FoundStep, signal: AbortSignal) => Promise<void>;

/** For the steps that take more than a write to the ledger. */
export const PERFORMERS: Readonly<Partial<Record<StepKind, Performer>>> = {
  'server-scripts': updateScripts,
  'server-follower': addFollower,
  'server-history': startHistory,
  'separate-redis': separateRedis,
};
