import type { AddonId, AppId, PeerId, VolumeId } from '../../ids.ts';

/** `untried` is neither a pass nor damage: something other than the backup kept the test from finishing. */
export const PROOF_OUTCOMES = ['passed', 'failed', 'untried'] as const;
export const PROOF_ENGINES = ['postgresql', 'mysql', 'redis', 'sqlite'] as const;
export const PROOF_DATABASES_MAX = 20;
export const PROOF_TEXT_MAX = 240;

export type ProofOutcome = (typeof PROOF_OUTCOMES)[number];
export type ProofEngine = (typeof PROOF_ENGINES)[number];
export type ProofSubject =
  | { readonly type: 'volume'; readonly app: AppId; readonly name: string }
  | { readonly type: 'database'; readonly app: AppId; readonly addon: AddonId };
export type FileAmount = { readonly files: number; readonly bytes: number };

export type OpenedDatabase = {
  readonly engine: ProofEngine;
  /** From the volume's root. Empty for the root itself, and for a dump. */
  readonly path: string;
  readonly outcome: ProofOutcome;
  /** What was read, such as "12 tables", or what went wrong. */
  readonly detail: string;
};

export type ProofFindings = {
  readonly outcome: ProofOutcome;
  /** Null if it passed. */
  readonly error: string | null;
  /** Null if the restore did not finish. */
  readonly restored: FileAmount | null;
  /** The size of the whole backup, if only its databases and a sample were restored. */
  readonly sampledFrom: FileAmount | null;
  readonly databases: readonly OpenedDatabase[];
  /** Counts the databases beyond `PROOF_DATABASES_MAX`. */
  readonly unopened: number;
};

/** The result of a test restore. A backup of the cluster gets one for the cluster itself, and one for each volume. */
export type Proof = ProofFindings & {
  readonly schedule: string;
  readonly subject: ProofSubject | { readonly type: 'cluster' };
  /** The backup's id, as `kith backups` shows it. */
  readonly backup: string;
  /** When the backup was made, in wall ms. */
  readonly backupAt: number;
  readonly backupBytes: number;
  /** Null for a dump, and for the cluster. */
  readonly volume: VolumeId | null;
  readonly peer: PeerId;
  /** When the test ended, in wall ms. */
  readonly at: number;
  /** Counts the tests in a row that did not pass, including this one. */
  readonly misses: number;
};

export type ProofStanding = {
  readonly latest: Proof;
  /** The last verified restore. */
  readonly passed: Proof | null;
  /** A failure stands until a later test passes. */
  readonly failed: Proof | null;
};
