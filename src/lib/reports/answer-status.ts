/** Stands for the status of a dyno that hangs, closes the connection, or does not speak HTTP. */
export const SILENCE = 0;
/** Stands for redirects that never end. An app may need a cookie to end them, so this is not an error. */
export const REDIRECT_LOOP = 399;

export function isGoodAnswer(status: number): boolean {
  return status !== SILENCE && status < 500;
}

export function describeAnswer(status: number): string {
  if (status === REDIRECT_LOOP) return 'GET / redirects without end';
  return status === SILENCE ? 'GET / gets no answer' : `GET / returns ${status}`;
}
