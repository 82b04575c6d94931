/* Reads a line that Kith could not parse, the way that users of other tools mean it. */
import { taskOfFlag, taskOfLine, TOOLS } from '../../../../src/lib/manual/find-task.ts';
import type { Task } from '../../../../src/lib/manual/tasks.ts';
import { GROUPS } from '../../../command-groups.ts';
import { findCommand, namesInHelp } from '../../../commands.ts';
import type { FlagSpecs } from '../specs.ts';
import { suggest } from '../suggest.ts';

/** What the first words of a line ask for. */
export type Wish = {
  readonly task: Task | undefined;
  /** The command of Kith that may take the rest. */
  readonly command: string | undefined;
  readonly rest: readonly string[];
  /** The words are not Kith's, so other tools' flags come first too. */
  readonly isForeign: boolean;
};

export type Rest = {
  /** From `--app`, or else a plain word that names an app. */
  readonly app: string | undefined;
  /** That plain word. */
  readonly appWord: string | undefined;
  readonly plain: readonly string[];
  /** Kith's flags with their values, except `--app`. */
  readonly flags: readonly string[];
  /** Other tools' flags. Those with a counterpart in Kith are in `flags` too. */
  readonly foreign: readonly {
    readonly flag: string;
    readonly value: string | undefined;
    readonly task: Task;
  }[];
};

const PHRASE_WORDS_MAX = 4;
/** The flags before Compose's verb that take no value. */
const COMPOSE_SWITCH = /^--(?:dry-run|compatibility|all-resources|verbose|no-ansi)$/;

/** Null if the line is a known command's with a typo, or means nothing. */
export function wishOf(line: readonly string[]): Wish | null {
  const [first = '', ...others] = inUsualOrder(line);
  const known = findCommand(first);
  // The error already names the help for that group of commands.
  if (known === null && others.length === 0 && Object.hasOwn(GROUPS, first)) return null;
  const isForeign = known === null || first !== line[0];
  const parts = first.split(':');
  const words = [...parts, ...others].slice(0, PHRASE_WORDS_MAX);
  const match = taskOfLine(words);
  const after = (length: number): readonly string[] => others.slice(Math.max(0, length - parts.length));
  const length = match?.length ?? 0;
  const joined = joinedCommand(words, known === null ? parts.length : parts.length + 1);
  if (joined !== null && joined.length > length)
    return { task: undefined, command: joined.name, rest: after(joined.length), isForeign: true };
  if (known !== null && length <= parts.length) {
    const task = length === parts.length ? match?.task : undefined;
    // `top` takes no app, so `top shop` is Docker's.
    const command = first === 'top' || first === 'status' ? (task?.command ?? known.name) : known.name;
    const isTaken = others.some((word) => !word.startsWith('-'));
    return { task, command: isTaken ? command : known.name, rest: [...known.implied, ...others], isForeign };
  }
  if (match === null) return null;
  // `ps:sclae` is a typo, but any `nginx:…` is about the proxy.
  if (length < parts.length) {
    const isOurs = namesInHelp().some((name) => name.startsWith(`${parts[0]}:`));
    if (isOurs || suggest(first, namesInHelp()) !== null) return null;
    return { task: match.task, command: undefined, rest: others, isForeign: true };
  }
  return { task: match.task, command: match.task.command, rest: after(length), isForeign: true };
}

/** Drops the name of another tool, and moves the flags of `compose -f FILE up` behind its verb. */
function inUsualOrder(line: readonly string[]): readonly string[] {
  const [first = '', ...rest] = TOOLS.includes(line[0] ?? '') && line.length > 1 ? line.slice(1) : line;
  // kubectl's `delete pod/shop` and `delete secret/key` ask for different things.
  if (first === 'delete' && /^[a-z]+\/[^/]+$/.test(rest[0] ?? ''))
    return [first, ...(rest[0] ?? '').split('/'), ...rest.slice(1)];
  if (first !== 'compose' && first !== 'docker-compose') return [first, ...rest];
  let at = 0;
  while (rest[at]?.startsWith('-') === true)
    at += rest[at]?.includes('=') === true || COMPOSE_SWITCH.test(rest[at] ?? '') ? 1 : 2;
  return ['compose', ...rest.slice(at), ...rest.slice(0, at)];
}

/** Finds `domains:add` for `domain add`, and `domains` for `domains:list`. */
function joinedCommand(
  [topic = '', ...verbs]: readonly string[],
  lengthMin: number,
): { readonly name: string; readonly length: number } | null {
  for (let length = verbs.length + 1; length >= Math.max(2, lengthMin); length -= 1) {
    const tail = verbs.slice(0, length - 1).map((verb) => `:${verb}`);
    const tails = [tail.join(''), tail.join('').replace(/:(?:ls|list|report)$/, '')];
    const name = tails
      .flatMap((each) => [topic + each, `${topic}s${each}`])
      .find((each) => namesInHelp().includes(each));
    if (name !== undefined) return { name, length };
  }
  return null;
}

export type Reading = {
  readonly specs: FlagSpecs;
  /** The first plain word that is not the app begins a command for the dyno. */
  readonly endsFlags: boolean;
  /** The app that a plain word names, given the number of plain words before it. */
  readonly appIn: (word: string, at: number) => string | undefined;
};

/** Sorts the words after the command. */
export function readRest({ command = '', task, rest, isForeign }: Wish, reading: Reading): Rest {
  const { specs, endsFlags, appIn } = reading;
  const scope = command === '' && task?.takesImage === true ? 'run' : (task?.flagsOf ?? command);
  const [plain, flags]: [string[], string[]] = [[], []];
  const foreign: Rest['foreign'][number][] = [];
  let [flagged, named, appWord]: (string | undefined)[] = [];
  const queue = [...rest];
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    if (word === '--') {
      plain.push(...queue.splice(0));
    } else if (!/^-[^\d]/.test(word)) {
      const app: string | undefined =
        (flagged ?? named) === undefined ? appIn(word, plain.length) : undefined;
      if (app !== undefined) [named, appWord] = [app, word];
      else if (!endsFlags) plain.push(word);
      else {
        if ((flagged ?? named) === undefined && /^(?:-a|--app)$/.test(queue.at(-2) ?? ''))
          [, flagged] = queue.splice(-2);
        plain.push(word, ...queue.splice(0));
      }
    } else {
      const [, flag = word, inline] =
        /^(--[^=]*)(?:=(.*))?$/s.exec(word) ?? /^(-.)=?(.+)?$/s.exec(word) ?? [];
      const [name, own] =
        Object.entries(specs).find(([each, { short }]) => flag === `--${each}` || flag === `-${short}`) ?? [];
      const next = inline ?? queue[0];
      let other = taskOfFlag(scope, flag);
      if (own !== undefined && other !== null) {
        // Kith's `--tail` takes no number, and its `-a` needs a name.
        const isOther =
          own.kind === 'boolean' && other.takesValue
            ? /^\d+$/.test(next ?? '')
            : (isForeign && name !== 'app') || (own.kind !== 'boolean' && /^(?:-|$)/.test(next ?? ''));
        if (!isOther) other = null;
      }
      // In `down -a shop`, the app limits a command that takes none.
      if (own === undefined && other === null && /^(?:-a|--app)$/.test(flag) && /^\w/.test(next ?? '')) {
        flagged = inline ?? queue.shift();
        continue;
      }
      const takesValue = other?.takesValue ?? (own !== undefined && own.kind !== 'boolean');
      const isGroup = !takesValue && !flag.startsWith('--') && inline !== undefined;
      if (isGroup) queue.unshift(`-${inline}`);
      const value = takesValue ? (inline ?? queue.shift()) : undefined;
      const values = value === undefined ? [] : [value];
      if (other !== null) {
        foreign.push({ flag, value, task: other.task });
        if (other.task.flag) flags.push(other.task.flag, ...values);
      } else if (name === 'app' && value !== undefined && value === (flagged ?? value)) flagged = value;
      else flags.push(takesValue || isGroup ? flag : word, ...values);
    }
  }
  // With --app, a plain word keeps its usual meaning.
  if (flagged !== undefined && appWord !== undefined)
    return { app: flagged, appWord: undefined, plain: [appWord, ...plain], flags, foreign };
  return { app: flagged ?? named, appWord, plain, flags, foreign };
}
