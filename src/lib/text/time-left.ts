import { formatDuration, preciseDuration } from './duration.ts';

/** The pace of a job's first seconds says little. */
const MEASURED_MS_MIN = 10_000;

/** How far a long job has come, by one host's steady clock. */
export type Progress = {
  readonly doneBytes: number;
  readonly totalBytes: number | null;
  readonly elapsedMs: number;
  /** What an earlier run of the job had done already. */
  readonly skippedBytes?: number;
};

/** At the job's pace so far. Null while that or the total is unknown. */
export function secondsLeft({ doneBytes, totalBytes, elapsedMs, skippedBytes = 0 }: Progress): number | null {
  const bytes = doneBytes - skippedBytes;
  if (totalBytes === null || totalBytes <= doneBytes || bytes <= 0 || elapsedMs < MEASURED_MS_MIN)
    return null;
  return Math.ceil((((totalBytes - doneBytes) / bytes) * elapsedMs) / 1_000);
}

/** Follows a job's progress: `, about 3h 20m left`, or nothing. */
export function withTimeLeft(seconds: number | null | undefined): string {
  if (seconds === null || seconds === undefined) return '';
  return `, about ${(seconds < 3_600 ? formatDuration : preciseDuration)(seconds * 1_000)} left`;
}
