import type { Field } from '../compose/file/field.ts';
import { UsageError } from '../../line/cli-error.ts';
import { ask } from '../../line/confirm.ts';
import type { World } from '../../line/world.ts';

export type Question = {
  readonly name: string;
  readonly kind: keyof typeof KINDS;
  readonly question: string;
  /** A question with a default is never asked. A folder whose default is empty is optional. */
  readonly default: string | null;
};

export type Answers = Readonly<Record<string, string>>;

/** Remembered answers are checked too, because anyone who deploys can edit them. */
const KINDS = {
  folder: {
    pattern: /^(?:\/.+|(?!true$|false$)[a-z\d][a-z\d-]*)$/,
    expected: 'an absolute path on a host, or a name from `kith folders`',
    example: '/mnt/FOLDER',
  },
  serial: {
    pattern: /^\/dev\/(?:tty[A-Z]+\d+|serial\/by-id\/\w[\w.+-]*)$/,
    expected: 'a serial device such as /dev/ttyUSB0',
    example: '/dev/ttyUSB0',
  },
  host: { pattern: /^[\w.-]+$/, expected: 'a hostname or an IPv4 address', example: 'home.example.com' },
  names: {
    pattern: /^[\w-]+(?:,[\w-]+)*$/,
    expected: 'names with commas between them',
    example: 'NAME,NAME',
  },
  number: { pattern: /^\d{1,9}$/, expected: 'a whole number', example: '1000' },
  switch: { pattern: /^(?:true|false)$/, expected: 'true or false', example: 'true' },
  consent: { pattern: /^yes$/, expected: 'yes', example: 'yes' },
} as const;

export function readQuestions(asks: Field): readonly Question[] {
  return asks.entries().map(([name, field]) => ({
    name,
    kind: field.get('kind').mustText() as Question['kind'],
    question: field.get('question').mustText(),
    default: field.get('default').text(),
  }));
}

export function exampleFor(question: Question): string {
  return question.default ?? KINDS[question.kind].example;
}

/** What to show a user, who learns nothing from an empty default. */
export function shownExample(question: Question): string {
  return exampleFor(question) || KINDS[question.kind].example;
}

export function describeQuestion(question: Question): string {
  return `${question.question}: --set ${question.name}=${shownExample(question)}`;
}

/**
 * Takes each answer from `chosen`, an earlier run, its default or the user, in this order.
 * @param terminal null if nobody can answer
 */
export async function answerQuestions(
  questions: readonly Question[],
  chosen: Answers,
  earlier: Answers,
  terminal: World | null,
): Promise<Answers> {
  for (const [key, value] of Object.entries(chosen))
    if (!questions.some(({ name }) => name === key)) throw unknownSetting(`${key}=${value}`, questions);
  const given = { ...earlier, ...chosen };
  const answers: Record<string, string> = {};
  for (const each of questions) {
    const { pattern, expected } = KINDS[each.kind];
    const answer =
      given[each.name] ??
      each.default ??
      (terminal && (await ask(terminal, `${each.question} (${expected}): `)).trim());
    if (answer === null) continue;
    if (answer !== each.default && !pattern.test(answer))
      throw new UsageError(`Invalid ${each.name} "${answer}": expected ${expected}`, describeQuestion(each));
    answers[each.name] = answer;
  }
  const open = questions.filter(({ name }) => !(name in answers));
  if (open.length === 0) return answers;
  throw new UsageError(
    `Missing ${open.map(({ name }) => name).join(' and ')}. Nothing was changed`,
    open.map(describeQuestion).join('\n'),
  );
}

export function parseAnswer(pair: string, questions: readonly Question[]): readonly [string, string] {
  const asked = questions.find(({ name }) => pair.startsWith(`${name}=`));
  if (asked !== undefined) return [asked.name, pair.slice(asked.name.length + 1)];
  throw unknownSetting(pair, questions);
}

function unknownSetting(pair: string, questions: readonly Question[]): UsageError {
  return new UsageError(
    `Unknown setting "${pair}"`,
    questions.map(describeQuestion).join('\n') || 'This service has no settings. Omit --set',
  );
}
