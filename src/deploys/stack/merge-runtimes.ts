import type { HostRuntime } from './runtime-types.ts';

const NAMED_MAX = 5;

/** Says only once what several hosts wait for. Each fault stays apart, because its host has an alarm. */
export function mergeRuntimes(hosts: readonly HostRuntime[]): readonly HostRuntime[] {
  const groups = Map.groupBy(hosts, (host) => sharedPart(host) ?? host);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined || group.length === 1) return group;
    const names = group.map(({ name }) => `"${name}"`);
    const who =
      names.length > NAMED_MAX
        ? `${names.length} hosts`
        : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
    const differs = group.some(({ predicate }) => predicate !== first.predicate);
    const example = differs ? group.find(({ progress }) => progress !== undefined) : undefined;
    const text =
      example === undefined
        ? first.predicate
        : `${sharedPart(first)} ("${example.name}": ${example.progress})`;
    return { ...first, message: `Each of ${who} ${text}` };
  });
}

/** Each host installs the stack at its own pace. */
function sharedPart({ predicate, progress }: HostRuntime): string | undefined {
  return progress === undefined ? predicate : predicate?.replace(` (${progress})`, '');
}
