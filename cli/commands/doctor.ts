import { defineCommand } from '../lib/line/command.ts';
import {
  describeLoss,
  describeUplinkLoss,
  listNames,
  type LossLine,
} from '../../src/api/survival/describe-loss.ts';
import type { HostLoss, UplinkLoss } from '../../src/api/survival/loss-types.ts';
import type { Screen } from '../lib/print/screen.ts';
import type { MissingStep } from '../../src/api/hosts/missing-steps.ts';
import {
  describeAnswer,
  describeSubject,
  distinctData,
  isLeftOut,
  QUESTIONS,
} from '../../src/api/inventory/describe-data.ts';
import type { DataResource, PlannedSwitch } from '../../src/api/inventory/inventory-types.ts';
import { printRuntimes } from '../lib/deploys/host-runtimes.ts';
import { printStepsInShort } from '../lib/hosts/upgrade/print-steps.ts';
import {
  foldEffects,
  keepsOwnStep,
  sectionsOf,
  type ProblemSection,
} from '../../src/api/monitoring/fold-effects.ts';
import { shownProblems } from '../../src/api/monitoring/shown-problems.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import type { TryFlags } from '../lib/monitoring/self-test/options.ts';

/** A working agent gives the other hosts 3 s to answer. */
const SLOW_MS = 10_000;
const SLOW_NOTE = 'Still waiting for the agent. See `kith help docs/trouble/busy-host.md`';

export default defineCommand({
  flags: {
    try: { kind: 'boolean', summary: 'try builds, dynos, limits, backup targets and ports on this host' },
    image: {
      value: 'IMAGE',
      summary: 'with --try: small image with /bin/sh to pull (default: busybox:stable)',
    },
    url: {
      value: 'URL',
      summary: 'with --try: HTTPS address of a file of 1 MB or more (default: one at nodejs.org)',
    },
    ca: { value: 'FILE', summary: 'with --try: certificate of a private CA, for the download' },
    proxy: { value: 'URL', summary: 'with --try: proxy for the download' },
    skip: {
      kind: 'list',
      value: 'STEP',
      summary: 'with --try: leave out a step, such as download; repeatable',
    },
    unredacted: { kind: 'boolean', summary: 'with --try: keep names, addresses and paths in errors' },
  },
  details:
    'Lists what visitors suffer from now, then other problems, then advice. Also shows, for each host, which apps would stop if it died now, and the newest copy of its data elsewhere. For each volume, database and host folder, it says whether that would survive a dead host, a deletion and a fire. In a cluster that spans places, it shows what would stop without each uplink. Exits with status 1 if it finds an error. Warnings do not change the status.\n\nWith --try, an admin tests the host that answers instead, with two scratch apps that Kith removes afterwards. That report is safe to paste into a bug report, and the status is 1 if a step fails. See `kith help docs/trouble/self-test.md`.',
  examples: ['kith doctor', 'kith doctor --try', 'kith doctor --try --skip image --skip download'],
  async run(context) {
    if (context.flags.try) {
      const { tryHost } = await import('../lib/monitoring/self-test/try-host.ts');
      return tryHost(context, context.flags);
    }
    mustLackTryFlags(context.flags);
    const { api, screen } = context;
    const { paint } = screen;
    using _ = screen.isJson ? null : setTimeout(() => screen.note(SLOW_NOTE), SLOW_MS);
    const found = await api.get('/kith/doctor');
    const hasErrors = found.problems.some(({ severity }) => severity === 'error');
    if (screen.isJson) {
      screen.json(found);
      return hasErrors ? 1 : 0;
    }
    // The list at the end replaces this one.
    const problems = shownProblems(found).filter(({ id }) => id !== 'upgrade_unfinished');
    if (problems.length === 0) screen.line(paint.green('No problems found.'));
    for (const [at, section] of sectionsOf(foldEffects(problems)).entries()) {
      if (at > 0) screen.line();
      if (at > 0 || section.tag !== 'problems') screen.heading(section.title);
      printSection(screen, section);
    }
    if (screen.isForPerson) screen.note('For trouble that has ended, see `kith events --since 24h`');
    for (const { op, reason } of found.quarantined)
      screen.line(`  op ${op.slice(0, 12)}… was quarantined: ${reason}`);
    // The other states are among the problems.
    printRuntimes(
      screen,
      found.runtimes?.filter(({ state }) => state === 'settled'),
    );
    printLosses(screen, found.losses);
    printUplinks(screen, found.uplinks ?? []);
    printData(screen, distinctData(found.data ?? []));
    printSpread(screen, found.spread ?? []);
    printMissing(screen, found.missing);
    printStepsInShort(context, found.upgrade_steps);
    return hasErrors ? 1 : 0;
  },
});

function mustLackTryFlags(flags: TryFlags): void {
  const { image, url, ca, proxy, skip, unredacted } = flags;
  const values = { image, url, ca, proxy, skip: skip[0], unredacted: unredacted || undefined };
  const [name] = Object.entries(values).find(([, value]) => value !== undefined) ?? [];
  if (name !== undefined) throw new UsageError(`--${name} needs --try`, 'Run `kith doctor --try`');
}

function printSection(screen: Screen, { problems }: ProblemSection): void {
  const { paint } = screen;
  const mark = { error: paint.red('✘'), warning: paint.yellow('!'), info: paint.cyan('i') };
  for (const { severity, message, hint, effects } of problems) {
    screen.line(`${mark[severity]} ${message}`);
    for (const effect of effects) {
      screen.line(paint.dim(`  - ${effect.message}`));
      if (keepsOwnStep(effect)) screen.line(`    ${paint.dim(screen.completed(effect.hint))}`);
    }
    screen.line(`  ${paint.dim(screen.completed(hint))}`);
  }
}

function printLosses(screen: Screen, losses: readonly HostLoss[]): void {
  const cases = losses.map((loss) => ({
    heading: `If ${loss.peer.name} dies now`,
    lines: describeLoss(loss),
  }));
  if (cases.every(({ lines }) => lines.length === 0)) return;
  for (const { heading, lines } of cases)
    printCase(screen, heading, lines, 'No app stops, and no volume or database is lost');
}

function printUplinks(screen: Screen, uplinks: readonly UplinkLoss[]): void {
  // With two places, either uplink makes the same cut.
  const shown =
    uplinks.length === 2 ? uplinks.toSorted((a, b) => b.peers.length - a.peers.length).slice(0, 1) : uplinks;
  for (const loss of shown) {
    const hosts = listNames(loss.peers.map(({ name }) => name));
    printCase(screen, `If the uplink of ${hosts} fails now`, describeUplinkLoss(loss), 'No app stops');
  }
}

function printData(screen: Screen, all: readonly DataResource[]): void {
  for (const data of all) {
    const lines = QUESTIONS.map(({ key, title }) => {
      const { tone, word } = describeAnswer(data[key]);
      return { tone, subject: title, text: `${word} (${data[key].text})` };
    });
    printCase(screen, `Would the ${describeSubject(data)} survive?`, lines, '');
  }
  const folders = all.filter(isLeftOut);
  if (folders.length === 0) return;
  screen.line();
  screen.heading('Not in the backups');
  for (const folder of folders)
    screen.line(
      `The ${describeSubject(folder)}. To include it: ${screen.completed(`${folder.add_command ?? `kith folders:add ${folder.name}`} --backup`)}`,
    );
}

function printSpread(screen: Screen, plan: readonly PlannedSwitch[]): void {
  if (plan[0] === undefined) return;
  screen.line();
  screen.heading(`Most data is on ${plan[0].from.name}`);
  screen.line('To spread it, run these commands. Nothing is lost, but apps restart or reconnect:');
  for (const { command } of plan) screen.line(`  ${screen.completed(command)}`);
}

function printCase(screen: Screen, heading: string, lines: readonly LossLine[], harmless: string): void {
  const { green, yellow, red } = screen.paint;
  const paint = { good: green, info: String, warning: yellow, error: red };
  screen.line();
  screen.heading(heading);
  if (lines.length === 0) screen.line(green(harmless));
  for (const { tone, subject, text } of lines) screen.line(`${subject}: ${paint[tone](text)}`);
}

function printMissing(screen: Screen, steps: readonly MissingStep[]): void {
  if (steps.length === 0) return;
  screen.line();
  screen.heading('Not set up yet');
  screen.facts(Object.fromEntries(steps.map(({ title, command }) => [title, screen.completed(command)])));
  // The other titles explain themselves.
  for (const { id, reason } of steps)
    if (id === 'host' || id === 'heartbeat') screen.line(screen.paint.dim(reason));
}
