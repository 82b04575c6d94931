import { adviceFor, taskOfFlag } from '../../../../src/lib/manual/find-task.ts';
import { nameSite } from '../../../../src/lib/text/name-site.ts';
import { ExtraArgumentError, NoAppError, type CliError } from '../cli-error.ts';
import { fillAdvice, type Facts } from './fill-advice.ts';
import { adviceForParts, partsIn } from './named-parts.ts';
import { SHELL, showLine, withApp } from './own-line.ts';
import type { Rest, Wish } from './read-line.ts';
import type { Surroundings } from './surroundings.ts';

/** What Kith has made of a failed line. */
export type Guess = {
  readonly wish: Wish;
  readonly rest: Rest;
  /** The line in Kith's own form, if there is one. */
  readonly words: readonly string[] | null;
  /** That line needs an app, and names none. */
  readonly needsApp: boolean;
  /** The app of the folder or of KITH_APP. */
  readonly usual: string | undefined;
  readonly apps: readonly string[];
  /** The flags that choose a cluster, with their values. */
  readonly places: ReadonlyMap<string, string>;
  readonly error: CliError;
};

const APPS_SHOWN_MAX = 8;
/** Docker users run these clients in a database's container. For an add-on, Kith has commands instead. */
const CLIENT = /^(?:psql|pg_dump|pg_restore|redis-cli)$/;
const JOBS = 'Scaling leaves scheduled jobs running. To pause them, run `kith schedule:pause -a APP`';
const ONE_OFF = 'To run a command in an app, run `kith run -a APP bash`';

/** The hint for a guess, or null if there is nothing to add. */
export async function advise(guess: Guess, around: Surroundings): Promise<string | null> {
  const [usualLines, flags] = [[...mainLines(guess), ...clientLines(guess)], flagLines(guess)];
  if (usualLines.length + flags.length === 0) return null;
  const facts = {
    ...(await factsFor(guess, around)),
    count: countIn(guess.rest),
    memoryMiB: memoryIn(guess.rest),
  };
  const main = narrowed(guess, usualLines, facts);
  // The flags of `docker run` are about the new app.
  const ofFlags = facts.image === undefined ? facts : { ...facts, app: facts.newApp };
  const lines = [
    ...main.map((text) => fillAdvice(text, facts)),
    ...flags.map((text) => fillAdvice(text, ofFlags)),
  ];
  const { apps, places } = guess;
  const text = lines.join('\n');
  if (main.some((line) => /[= ]VALUE\b/.test(line)) && guess.words !== null)
    lines.push('Put your own value in place of VALUE');
  if (text.includes(' -a APP') && apps.length > 0) {
    const more = apps.length > APPS_SHOWN_MAX ? ', and more in `kith apps`' : '';
    lines.push(`Your apps: ${apps.slice(0, APPS_SHOWN_MAX).join(', ')}${more}`);
  }
  // Without its flag, a hint about staging could change production.
  const commands = text.match(/`kith (?!help)[^`]*/g) ?? [];
  for (const [flag, value] of places)
    if (flag !== 'site' && commands.some((command) => !command.includes(` ${value}`)))
      lines.push(`If your --${flag} was meant for Kith, add it again`);
  return nameSite(lines.join('\n'), places.get('site'));
}

/** Keeps the task's advice to what the line names. */
function narrowed({ wish, rest }: Guess, lines: readonly string[], facts: Facts): readonly string[] {
  const { task } = wish;
  if (task === undefined) return lines;
  // As in `rm worker`, in the app's folder.
  const namesPart = partsIn(rest).some(
    ({ type, isDyno }) => isDyno || facts.formation?.some((each) => each.type === type),
  );
  if (task.forPart !== undefined && namesPart) return [task.forPart];
  if (lines[0] !== task.advice) return lines;
  if (task.forApp !== undefined && rest.app !== undefined) return [task.forApp];
  const forParts = adviceForParts(wish, rest, facts.formation ?? []);
  if (forParts !== null || rest.plain.length > 0) return forParts ?? lines;
  const forProject = rest.app === undefined ? task.forProject : undefined;
  return [
    ...lines,
    ...(task.verb === 'stop' ? [JOBS] : []),
    ...(forProject === undefined ? [] : [forProject]),
  ];
}

async function factsFor(guess: Guess, around: Surroundings): Promise<Facts> {
  const { wish, rest, words, needsApp, usual, apps } = guess;
  const likely = rest.app ?? usual ?? (apps.length === 1 && rest.plain.length === 0 ? apps[0] : undefined);
  const image = imageOf(guess);
  if (image !== undefined) return { app: likely, image, newApp: newAppFor(image, guess) };
  const all = likely === undefined ? [] : await around.formation(likely);
  const parts = partsIn(rest).filter(({ word }) => !apps.includes(word));
  const named = all.filter(({ type }) => parts.some((part) => part.type === type));
  // After `kith rm blgo`, a hint must not name the app of this folder.
  const mayBeOther = rest.app === undefined && rest.plain.length > 0 && (words === null || !needsApp);
  if (mayBeOther && named.length === 0 && wish.task?.takesImage !== true) return { parts };
  return { app: likely, formation: named.length > 0 ? named : all, parts };
}

function mainLines(guess: Guess): readonly string[] {
  const { wish, rest, words, needsApp, apps, error } = guess;
  const { task, command, isForeign } = wish;
  const quoted = words && `\`${showLine(needsApp ? withApp(words, 'APP') : words)}\``;
  const hasAppWord = rest.appWord !== undefined;
  if (task?.takesImage === true && !hasAppWord) {
    const hasFlags = rest.foreign.length > 0;
    if (!isForeign && !hasFlags && !(error instanceof NoAppError)) return [];
    if (imageOf(guess) !== undefined || (rest.app ?? rest.plain[0]) === undefined)
      return hasFlags || command !== 'run' ? [task.advice] : [task.advice, ONE_OFF];
    return [quoted === null ? ONE_OFF : `Run ${quoted}`];
  }
  // `remove domain a.example -a shop` must not lead to the end of the app.
  const others = rest.plain.filter((word) => !apps.includes(word));
  if (task?.forPart !== undefined && others.length > (rest.app === undefined ? 1 : 0)) return [task.forPart];
  if (task?.flagsOf !== undefined && rest.foreign.length > 0) return [];
  if (isForeign) {
    if (task === undefined) return [quoted === null ? `See \`kith help ${command}\`` : `Run ${quoted}`];
    const own = new RegExp(`\`kith ${command}(?: [^\`]*)?\``);
    return [quoted === null ? task.advice : task.advice.replace(own, () => quoted)];
  }
  // Without the flag, `scale --replicas=3 shop` would do something else.
  if (rest.plain.length === 0 && rest.foreign.some((each) => each.task.flag === undefined)) return [];
  if (quoted !== null && hasAppWord) return [`To name an app, use -a: run ${quoted}`];
  // Without the list of apps, a plain word may still be one.
  if (quoted !== null && needsApp && error instanceof NoAppError && apps.length > 0)
    return [`For example, run ${quoted}`];
  return task !== undefined && (hasAppWord || error instanceof ExtraArgumentError) ? [task.advice] : [];
}

function clientLines({ wish, rest }: Guess): readonly string[] {
  const client = wish.command === 'ps:exec' ? rest.plain.find((word) => CLIENT.test(word)) : undefined;
  const advice = client === undefined ? null : adviceFor(client);
  return advice === null ? [] : [`${advice}, if the database is an add-on`];
}

/** As in `--replicas 3`, `--scale web=3` and `shop=3`. */
function countIn({ foreign, appWord, plain }: Rest): string | undefined {
  const values = foreign.flatMap(({ flag, value }) => (/^--(?:replicas|scale)$/.test(flag) ? value : []));
  return [...values, appWord, ...plain].flatMap((word) => /(?:^|=)(\d+)$/.exec(word ?? '')?.[1] ?? [])[0];
}

/** As in `--memory 256m` and `-m 2g`. */
function memoryIn({ foreign }: Rest): number | undefined {
  const value = foreign.find(({ flag }) => /^(?:-m|--memory|--limit-memory)$/.test(flag))?.value;
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([mg])i?b?$/.exec(value?.toLowerCase() ?? '') ?? [];
  return amount === undefined ? undefined : Math.round(Number(amount) * (unit === 'g' ? 1024 : 1));
}

/** One line for each thing that other tools' flags ask for. */
function flagLines(guess: Guess): readonly string[] {
  const { wish, rest, words } = guess;
  const isOffered = words !== null && (wish.isForeign || rest.appWord !== undefined);
  const open = rest.foreign.filter(({ task }) => !isOffered || task.flag === undefined);
  // `kith run` has these too, but for one command only.
  const variables = (imageOf(guess) === undefined ? [] : rest.flags).flatMap((flag) => {
    const found = taskOfFlag('deploy', flag);
    return found === null ? [] : { flag, task: found.task };
  });
  return [...Map.groupBy([...open, ...variables], ({ task }) => task)].map(
    ([{ advice }, same]) => `${[...new Set(same.map(({ flag }) => flag))].join(', ')}: ${advice}`,
  );
}

function imageOf({ wish, rest }: Guess): string | undefined {
  const [word = ''] = rest.plain;
  const isImage = wish.task?.takesImage === true && rest.app === undefined && !SHELL.test(word);
  return isImage && /^[a-z\d][\w.:/@-]*$/.test(word) ? word : undefined;
}

/** Never the name of an app that exists, whose code the image would replace. */
function newAppFor(image: string, { rest, apps, usual }: Guess): string {
  const name =
    rest.foreign.find(({ flag }) => flag === '--name')?.value ?? image.replace(/^.*\/|[:@].*/g, '');
  return /^[a-z][a-z\d-]{1,28}[a-z\d]$/.test(name) && ![usual, ...apps].includes(name) ? name : 'NEW';
}
