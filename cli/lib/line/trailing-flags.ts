/*
 * Flags after a remote command can be meant for Kith (`kith run rake --size basic`) or for the command (`kith run -a blog
 * git diff --exit-code`). A user who puts Kith's flags first does not put more of them last, so Kith takes trailing flags
 * only if it had none before. An app that was not named before is the exception: `kith run --no-tty bash -a blog` is common.
 * Other trailing flags that may name an app, such as `-r staging`, are looked up by trailing-app.ts.
 */
import type { AppMention, FlagSpec, FlagSpecs } from './specs.ts';

export type Trailing = {
  /** The remote command's arguments. */
  readonly own: readonly string[];
  /** Kith's flags with their values. */
  readonly ours: readonly string[];
  /** Says who got each flag that could be meant for either side. */
  readonly notes: readonly string[];
};

type Found = { readonly flag: string; readonly words: readonly string[] };

/**
 * @param words everything after the command's first word. If they include `--`, they all belong to the command.
 * @param earlier names of Kith's flags that came before the command
 */
export function splitTrailing(
  words: readonly string[],
  specs: FlagSpecs,
  earlier: ReadonlySet<string>,
): Trailing {
  const found = words.includes('--') ? [] : flagsAtEnd(words, specs);
  const hasApp = earlier.has('app') || earlier.has('remote');
  const takenFrom = earlier.size === 0 ? 0 : found.length - Number(!hasApp && found.at(-1)?.flag === 'app');
  const [passed, taken] = [found.slice(0, takenFrom), found.slice(takenFrom)];
  const ours = taken.flatMap((each) => each.words);
  const namesApp = ({ flag }: Found): boolean => flag === 'app' || flag === 'remote';
  // The line's only name of an app is clearly meant for Kith.
  const isClear = taken.filter(namesApp).length === 1;
  const doubtful = taken.filter(({ flag }) => flag !== 'app' || !isClear);
  const notes = [
    ...noteOn(
      passed,
      "went to the command, not to Kith. Put Kith's flags before the command, and `--` between them to hide this note.",
    ),
    ...noteOn(
      doubtful,
      "went to Kith, not to the command. To pass flags on, put Kith's flags first, then `--`, then the command.",
    ),
  ];
  return { own: words.slice(0, words.length - ours.length), ours, notes };
}

/**
 * Finds each spelling of `--app` and `--remote` that ends the line or precedes another flag. `cp -r staging old` has none.
 * @param from index of the remote command's first argument
 */
export function appMentions(line: readonly string[], from: number): readonly AppMention[] {
  if (line.includes('--', from)) return [];
  return line.flatMap((word, at): readonly AppMention[] => {
    // `-x` is the only short flag of these commands that can start a group.
    const [, name, inline] = /^--(app|remote)(?:=(.+))?$/.exec(word) ?? /^-x?([ar])=?(.+)?$/.exec(word) ?? [];
    const value = inline ?? line[at + 1];
    const length = inline === undefined ? 2 : 1;
    const isTrailing = at >= from && (line[at + length]?.startsWith('-') ?? true);
    if (name === undefined || value === undefined || !isTrailing) return [];
    const flag = name.startsWith('a') ? 'app' : 'remote';
    return [
      { flag, value, mayBeGroup: length === 1 && /^-\w{2,}$/.test(word), others: line.toSpliced(at, length) },
    ];
  });
}

/** Names the flags without their values, which may be secret. */
function noteOn(flags: readonly Found[], text: string): readonly string[] {
  const names = new Set(flags.map(({ words: [word = ''] }) => word.replace(/=.*/s, '')));
  return names.size === 0 ? [] : [`${[...names].join(', ')} ${text}`];
}

/** The unbroken run of flags at the end that Kith would understand, in their order. */
function flagsAtEnd(words: readonly string[], specs: FlagSpecs): readonly Found[] {
  const found: Found[] = [];
  for (let end = words.length; end > 0;) {
    const last = lastFlag(words[end - 2] ?? '', words[end - 1] ?? '', specs);
    if (last === null) break;
    found.push(last);
    end -= last.words.length;
  }
  return found.reverse();
}

function lastFlag(before: string, last: string, specs: FlagSpecs): Found | null {
  const takes = (spec: FlagSpec | undefined, value: string): boolean =>
    spec !== undefined && spec.kind !== 'boolean' && (spec.takes?.(value) ?? true);
  const named = (flag: string): FlagSpec | undefined =>
    Object.hasOwn(specs, flag) ? specs[flag] : undefined;
  const [, inline, value = ''] = /^--([a-z-]+)=(.*)$/s.exec(last) ?? [];
  if (inline !== undefined) return takes(named(inline), value) ? { flag: inline, words: [last] } : null;
  if (last.startsWith('--') && named(last.slice(2))?.kind === 'boolean')
    return { flag: last.slice(2), words: [last] };
  const [flag] =
    Object.entries(specs).find(
      ([name, spec]) => before === `--${name}` || (before === `-${spec.short}` && spec.takes !== undefined),
    ) ?? [];
  return flag !== undefined && takes(specs[flag], last) ? { flag, words: [before, last] } : null;
}
