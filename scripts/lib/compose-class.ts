import type { Note, Plan } from '../../cli/lib/deploys/compose/plan/plan-types.ts';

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

/** Keys of the Compose specification that a project works without. */
const HARMLESS_KEYS: readonly RegExp[] = [
  // These only confine, tune or describe a service.
  /\.(?:cap_drop|read_only|tmpfs|ulimits|cpu\w*|memswap_limit|labels|logging|tty|stdin_open)$/,
  /\.(?:restart|restart_policy|pull_policy|platform|start_interval)$/,
  /\.(?:internal|ipam|enable_ipv6|ipv[46]_address)$/,
  // A definition that no service mounts.
  /^(?:volumes|secrets|configs)\.[^.]+$/,
];

/** Judges a plan that has every consent. */
export function classOf({ notes, wishes }: Plan): Verdict {
  const lineOf = ({ at, text }: Note): string => `${at}: ${text}`;
  const byClass = Map.groupBy(notes, classOfNote);
  const lines = (name: ComposeClass): readonly string[] => byClass.get(name)?.map(lineOf) ?? [];
  return {
    class: CLASSES.findLast((name) => byClass.has(name)) ?? WORKS,
    reasons: [...lines(BLOCKED), ...lines(NEEDS_LINE)],
    differences: lines(WORKS),
    allow: [...new Set(wishes.map(({ kind }) => kind))],
  };
}

/** A note without a kind counts as blocking. */
function classOfNote({ at, blocks, kind }: Note): ComposeClass {
  if (blocks || kind === undefined) return BLOCKED;
  if (kind.tag === 'copied') return LIBRARY.test(kind.path ?? '') ? NEEDS_LINE : WORKS;
  if (kind.tag !== 'unread') return WORKS;
  const isDefaultDriver = /^networks\..+\.driver$/.test(at) && kind.value === 'bridge';
  return isDefaultDriver || HARMLESS_KEYS.some((key) => key.test(at)) ? WORKS : BLOCKED;
}
