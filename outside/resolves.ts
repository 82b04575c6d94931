/** Whether the work succeeds, for callers that need neither its result nor its error. */
export function resolves(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  );
}
