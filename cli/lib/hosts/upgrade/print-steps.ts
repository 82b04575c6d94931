import type { UpgradeStepResource, UpgradeStepsResource } from '../../../../src/api/hosts/upgrade-step.ts';
import {
  batchesOf,
  countSteps,
  groupNotes,
  isOpen,
  isUnderWay,
  kindOf,
  sharedSteps,
  STATE_WORDS,
} from '../../../../src/hosts/upgrades/finish/step-lists.ts';
import type { Context } from '../../line/context.ts';
import { wrap } from '../../print/wrap.ts';
import { listSome } from '../../../../src/lib/text/list-some.ts';

const INDENT = 11;
const WIDTH_MAX = 110;
const NOTES_MAX = 3;

/** With `--json`, this goes to stderr, for the person who is asked to confirm. */
export function printSteps({ screen, world }: Context, list: UpgradeStepsResource): void {
  const { bold, dim, red } = screen.paint;
  const width = screen.isForPerson ? Math.min(world.stdout.columns || 80, WIDTH_MAX) : Infinity;
  const say = (line: string): void => (screen.isJson ? screen.note(line) : screen.line(line));
  const fact = (label: string, text: string | null): void => {
    for (const [at, line] of (text === null ? [] : wrap(text, width - INDENT)).entries())
      say(dim((at === 0 ? `  ${label}:` : '').padEnd(INDENT)) + line);
  };
  const explained = new Set<string>();
  const describe = (step: UpgradeStepResource, place: string): void => {
    const state = `(${STATE_WORDS[step.state]}${place})`;
    const title = `${bold(step.id)} ${step.state === 'failed' ? red(state) : state}`;
    const texts = [kindOf(step), step.gain, step.cost, step.for_scripts].join('\n');
    if (explained.has(texts)) say(`${title}: as above`);
    else {
      if (explained.size > 0) say('');
      say(title);
      fact('Gain', step.gain);
      fact('Cost', step.cost);
      fact('Scripts', step.for_scripts);
    }
    explained.add(texts);
    fact('Note', step.note);
    if (step.command !== null) say(`  Run on ${step.command.host}: ${step.command.text}`);
  };
  for (const step of list.steps) describe(step, '');
  const shared = sharedSteps(list);
  if (shared.length > 0 && list.steps.length > 0)
    for (const line of ['', bold('=== At the sites')]) say(line);
  for (const { step, sites, notes } of shared) {
    describe(step, ` at ${listSome(sites)}`);
    const shown = sites.length === 1 ? notes : notes.slice(0, NOTES_MAX);
    for (const note of shown) fact('Note', `${listSome(note.sites)}: ${note.text}`);
    if (notes.length > shown.length) fact('Note', 'For the other notes, add --site NAME');
  }
  if (explained.size > 0) say('');
  for (const line of siteNotes(list)) say(line);
}

/** One line for each open step. Scripts parse the stdout of the commands that call this, so they get it on stderr. */
export function printStepsInShort({ screen, site }: Context, list: UpgradeStepsResource | undefined): void {
  if (list === undefined || screen.isJson) return;
  const open = batchesOf(list, isOpen);
  if (open.length === 0) return;
  const say = (line: string): void => (screen.isForPerson ? screen.line(line) : screen.note(line));
  const own = list.steps.filter(isOpen);
  const places = [
    ...own.map((step) => ({ step, place: 'here' })),
    ...sharedSteps(list)
      .filter(({ step }) => isOpen(step))
      .map(({ step, sites }) => ({
        step,
        place: `at ${sites.length === 1 ? sites[0] : `${sites.length} sites`}`,
      })),
  ];
  const rows = [...Map.groupBy(places, ({ step }) => `${step.id} ${step.state}`).values()].flatMap(
    (group) => {
      const where = places.length === own.length ? '' : ` ${group.map(({ place }) => place).join(' and ')}`;
      return group.slice(0, 1).map(({ step }) => [step.id, STATE_WORDS[step.state] + where, step.gain]);
    },
  );
  say('');
  say(screen.paint.bold(`=== Left to finish the upgrade: ${countSteps(open)}`));
  if (screen.isForPerson) screen.table(['Step', 'State', 'Gain'], rows);
  else for (const [id, state, gain] of rows) say(`${id} (${state}): ${gain}`);
  // A site may be stolen, so it must not tell anybody what to run as root.
  for (const { id, command, note } of site === null ? own : []) {
    if (command === null) continue;
    say(`For ${id}, run on ${command.host}: ${command.text}`);
    if (note !== null) say(`  ${note}`);
  }
  for (const line of siteNotes(list)) say(line);
  say('For the details, run `kith upgrade:finish`. It asks before it changes anything.');
}

/** A step that is done has left the list. */
export function progressText(step: UpgradeStepResource | undefined): string {
  if (step === undefined) return 'done';
  return STATE_WORDS[step.state] + (isUnderWay(step) && step.note !== null ? `. ${step.note}` : '');
}

function siteNotes({ sites }: UpgradeStepsResource): readonly string[] {
  return groupNotes(sites).map((note) => `${note.sites.join(', ')}: ${note.text}`);
}
