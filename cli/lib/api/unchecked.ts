/**
 * Lets a value from the user or from another platform into a request as it is. The peer validates it, so a newer peer
 * can accept values that this CLI does not know.
 */
export function unchecked(value: unknown): never {
  return value as never;
}
