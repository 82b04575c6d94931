import type { Note, Plan } from '../../cli/lib/compose/plan/plan-types.ts';

/** From best to worst. */
export const CLASSES = ['works as written', 'needs an x-kith line', 'blocked'] as const;
export type ComposeClass = (typeof CLASSES)[number];
export type Verdict = {
  readonly class: ComposeClass;
  readonly reasons: readonly string[];
  /** Notes that do not keep the project from working. */
  readonly differences: readonly string[];
  readonly allow: readonly string[];
};

const [WORKS, NEEDS_LINE, BLOCKED] = CLASSES;

/** The first match for `KEY: NOTE` decides. A note that nobody has judged counts as blocking. */
const RULES: readonly (readonly [RegExp, ComposeClass])[] = [
  // People fill these folders from outside, which a volume does not allow.
  [
    /x-kith\.folders to \{\S*\/(?:consume|inbox|import|watch|downloads|(?:audio)?books|music|movies|tv|photos|videos): /,
    NEEDS_LINE,
  ],
  [/new volume starts empty|is copied|A single file is mounted read-only|type "tmpfs"/, WORKS],
  [
    /its URL answers only|URL takes the place|HTTPS reaches this port|(?:is open|listens) on every host/,
    WORKS,
  ],
  // These only confine, tune or describe a service.
  [/\.(?:cap_drop|read_only|tmpfs|ulimits|cpu\w*|memswap_limit|labels|logging|tty|stdin_open): /, WORKS],
  [/\.(?:restart|restart_policy|pull_policy|platform|start_interval): /, WORKS],
  [/^networks: |\.(?:internal|ipam|enable_ipv6|ipv[46]_address): /, WORKS],
  [/The variable is not set|No service mounts it/, WORKS],
  [/set x-kith\./, NEEDS_LINE],
];

/**
 * Judges a plan that has every consent.
 * @param driverAt the driver of the network at a note's key
 */
export function classOf({ notes, wishes }: Plan, driverAt: (at: string) => string | undefined): Verdict {
  const lineOf = ({ at, text }: Note): string => `${at}: ${text}`;
  const byClass = Map.groupBy(notes, (note) => {
    if (note.blocks) return BLOCKED;
    if (driverAt(note.at) === 'bridge') return WORKS;
    return RULES.find(([pattern]) => pattern.test(lineOf(note)))?.[1] ?? BLOCKED;
  });
  const lines = (name: ComposeClass): readonly string[] => byClass.get(name)?.map(lineOf) ?? [];
  return {
    class: CLASSES.findLast((name) => byClass.has(name)) ?? WORKS,
    reasons: [...lines(BLOCKED), ...lines(NEEDS_LINE)],
    differences: lines(WORKS),
    allow: [...new Set(wishes.map(({ kind }) => kind))],
  };
}
