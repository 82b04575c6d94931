import { ApiError } from '../line/cli-error.ts';

/** Turns "not found" into null. */
export function orAbsent<T>(request: Promise<T>): Promise<T | null> {
  return request.catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 404) return null;
    throw error;
  });
}
