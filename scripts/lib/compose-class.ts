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

/** People fill these folders from outside, which a volume does not allow. */
const LIBRARY = /\/(?:consume|inbox|import|watch|downloads|(?:audio)?books|music|movies|tv|photos|videos)$/;

const HARMLESS_KEYS: readonly RegExp[] = [
  // These only confine, tune or describe a service.
  /\.(?:cap_drop|read_only|tmpfs|ulimits|cpu\w*|memswap_limit|labels|logging|tty|stdin_open)$/,
  /\.(?:restart|restart_policy|pull_policy|platform|start_interval)$/,
  /^networks$|\.(?:internal|ipam|enable_ipv6|ipv[46]_address)$/,
  // An unset variable, and a definition that no service mounts.
  /^\$|^(?:volumes|secrets|configs)\.[^.]+$/,
];

/**
 * Judges a plan that has every consent. A note without a kind or a harmless key counts as blocking.
 * @param driverAt the driver of the network at a note's key
 */
export function classOf({ notes, wishes }: Plan, driverAt: (at: string) => string | undefined): Verdict {
  const lineOf = ({ at, text }: Note): string => `${at}: ${text}`;
  const byClass = Map.groupBy(notes, (note) => {
    if (note.blocks) return BLOCKED;
    if (driverAt(note.at) === 'bridge') return WORKS;
    if (note.kind?.tag === 'copied' && LIBRARY.test(note.kind.path ?? '')) return NEEDS_LINE;
    return note.kind !== undefined || HARMLESS_KEYS.some((key) => key.test(note.at)) ? WORKS : BLOCKED;
  });
  const lines = (name: ComposeClass): readonly string[] => byClass.get(name)?.map(lineOf) ?? [];
  return {
    class: CLASSES.findLast((name) => byClass.has(name)) ?? WORKS,
    reasons: [...lines(BLOCKED), ...lines(NEEDS_LINE)],
    differences: lines(WORKS),
    allow: [...new Set(wishes.map(({ kind }) => kind))],
  };
}
