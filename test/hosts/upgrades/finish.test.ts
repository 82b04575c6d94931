import { expect, test } from 'vitest';
import { printSteps, printStepsInShort, progressText } from '../../../cli/lib/hosts/upgrade/print-steps.ts';
import { Context } from '../../../cli/lib/line/context.ts';
import { processWorld } from '../../../cli/lib/line/world.ts';
import type { UpgradeStepsResource, UpgradeStepState } from '../../../src/api/hosts/upgrade-step.ts';
import { AWAY, explainSteps, refusedSteps } from '../../../src/sites/upgrades/site-steps.ts';
import { reportSteps, STEPS_PART } from '../../../src/sites/upgrades/steps-part.ts';
import { applyBatches } from '../../../src/hosts/upgrades/finish/apply-batches.ts';
import { dueBatches } from '../../../src/hosts/upgrades/finish/step-lists.ts';
import { PassThrough } from 'node:stream';

type Answer = UpgradeStepState | 'done' | 'away' | 'silent';

const id = 'protection';
const steps = (state: UpgradeStepState, note?: string) => explainSteps([{ id, state, note }], []);
const site = (name: string, answer: Answer) => ({
  name,
  steps: answer === 'done' || answer === 'away' || answer === 'silent' ? [] : steps(answer),
  note: answer === 'away' ? AWAY : null,
});

/** Each site gives its answers a minute apart, and then repeats the last one. */
async function run(answers: Record<string, Answer[]>) {
  const asked: string[] = [];
  let now = 0;
  const next = (name: string) => {
    const left = answers[name]!;
    const answer = left.length > 1 ? left.shift()! : left[0]!;
    now += 60_000;
    return answer === 'silent' ? null : { steps: [], sites: [site(name, answer)] };
  };
  const failure = await applyBatches(
    {
      now: () => now,
      apply(body) {
        expect(body.declined).toEqual([]);
        asked.push(body.site!);
        return Promise.resolve(next(body.site!)!);
      },
      lookAgain: (name) => Promise.resolve(next(name!)),
      onProgress() {},
    },
    dueBatches({ steps: [], sites: Object.keys(answers).map((name) => site(name, 'pending')) }),
  );
  return { asked, failure };
}

function printed(print: typeof printSteps, list: UpgradeStepsResource) {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  print(new Context({ ...processWorld(), stdout, stderr }, {}), list);
  return { stdout: String(stdout.read() ?? ''), stderr: String(stderr.read() ?? '') };
}

test('waits while an agent restarts or a link is cut', async () => {
  expect(await run({ a: ['queued', 'silent', 'away', 'applying', 'done'], b: ['done'] })).toEqual({
    asked: ['a', 'b'],
    failure: null,
  });
});

test.for<[Answer, string]>([
  ['failed', 'failed at a'],
  ['pending', 'was not applied'],
  ['declined', 'was not applied'],
  ['away', 'has not answered'],
  ['silent', 'has not answered'],
  ['applying', 'no progress'],
])('gives no further site its steps if one stays %s', async ([end, reason]) => {
  const { asked, failure } = await run({ a: ['applying', end], b: ['done'] });
  expect(asked).toEqual(['a']);
  expect(failure).toContain(reason);
});

test('goes on past a site that is away, and names it', async () => {
  expect(await run({ a: ['away'], b: ['done'] })).toEqual({
    asked: ['a', 'b'],
    failure: 'Skipped the sites that are out of reach: a',
  });
});

test("takes neither commands nor texts from a site's report, and quotes its notes", () => {
  const report = STEPS_PART.report.parse([
    { id, state: 'manual', gain: 'forged', note: 'forged', command: { text: 'forged', host: 'box' } },
    { id: 'unheard-of', state: 'pending', note: 'forged' },
    { id, state: 'failed', note: `\u001B\n"\`${'x'.repeat(9_000)}` },
  ]);
  const shown = explainSteps(report, []);
  expect(JSON.stringify(shown)).not.toContain('forged');
  expect(shown[1]?.state).toBe('blocked');
  expect(shown[2]?.note).toMatch(/^The site says: " {2}''x{596}"$/);
  expect(STEPS_PART.report.parse([{ id: `${id}:a; b`, state: 'pending' }])[0]?.id).toBe(`${id}:a__b`);
});

test('reports only the id and state of a step without a note', () => {
  expect(reportSteps(steps('pending'))).toEqual([{ id, state: 'pending' }]);
});

test('leaves out the deleted steps that a site reports', () => {
  expect(explainSteps([{ id: 'strict-root', state: 'pending' }], [])).toEqual([]);
});

test('leaves a step out at the sites if the office has declined it', () => {
  const stateWith = (own: UpgradeStepsResource['steps']) =>
    explainSteps([{ id, state: 'pending' }], refusedSteps(own))[0]?.state;
  expect([steps('declined'), steps('pending'), []].map(stateWith)).toEqual([
    'declined',
    'pending',
    'pending',
  ]);
  expect(explainSteps([{ id, state: 'failed' }], [id])[0]?.state).toBe('declined');
});

test('prints a step of 50 sites once, and keeps the short list out of piped results', () => {
  const sites = Array.from({ length: 50 }, (_, at) => ({
    name: `shop${at}`,
    steps: steps('pending', `Affects app${at}`),
    note: null,
  }));
  const list = { steps: steps('pending'), sites };
  expect(printed(printSteps, list).stdout.split('\n').length).toBeLessThan(15);
  expect(printed(printStepsInShort, list)).toEqual({
    stdout: '',
    stderr: expect.stringContaining('protection (ready here and at 50 sites)'),
  });
});

test('shows the note of a step that is under way', () => {
  expect(progressText(steps('applying', 'It is restarting')[0])).toMatch(/^applying\. .*It is restarting/);
  expect(progressText(steps('applying')[0])).toBe('applying');
});
