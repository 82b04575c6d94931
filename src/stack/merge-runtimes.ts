import type { HostRuntime } from './runtime-types.ts';

const NAMED_MAX = 5;

/** Says only once what several hosts wait for. Each fault stays apart, because its host has an alarm. */
export function mergeRuntimes(hosts: readonly HostRuntime[]): readonly HostRuntime[] {
  const groups = Map.groupBy(hosts, (host) => host.predicate ?? host);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined || group.length === 1) return group;
    const names = group.map(({ name }) => `"${name}"`);
    const who =
      names.length > NAMED_MAX
        ? `${names.length} hosts`
        : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
    return { ...first, message: `Each of ${who} ${first.predicate}` };
  });
}
