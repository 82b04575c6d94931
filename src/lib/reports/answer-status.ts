/** Stands for the status of a dyno that hangs, closes the connection, or does not speak HTTP. */
export const SILENCE = 0;

export function isGoodAnswer(status: number): boolean {
  return status !== SILENCE && status < 500;
}

export function describeAnswer(status: number): string {
  return status === SILENCE ? 'GET / gets no answer' : `GET / returns ${status}`;
}
