/** Mounts a path of the host into a container. */
export function bind(
  Source: string,
  Target: string,
  ReadOnly: boolean,
): { Type: 'bind'; Source: string; Target: string; ReadOnly: boolean } {
  return { Type: 'bind', Source, Target, ReadOnly };
}
