// @module-tag bubblewrap
// @module-tag cgroups
// @module-tag disks
// @module-tag postgresql
// @module-tag python
import { afterAll, expect, test } from 'vitest';
import { CARD, NIGHT_MS, playBadNight } from '../bad-night.ts';
import type { Peer } from '../peer.ts';
import { useJourney } from './journey.ts';
import { SOON } from '../cluster.ts';

const cluster = useJourney(2);
const cleanUp = new DisposableStack();
afterAll(() => cleanUp.dispose());
let onCall: Peer;

async function type(line: string): Promise<string> {
  const { status, stdout, stderr } = await onCall.tryKith(line.split(' '));
  expect(status, stderr).toBe(0);
  return stdout + stderr;
}

test(
  'a night has eight incidents, a flood of lines, a restart and a dead host',
  { timeout: NIGHT_MS },
  async () => {
    onCall = await playBadNight(cluster, cleanUp);
    expect(await type('events --type outage')).toContain('birch');
  },
);

test('one command names the causes, also those on the dead host', async () => {
  const told = await type('events --since 12h --type incident');
  for (const cause of [
    /photos.*memory/,
    /Decoding panorama.tiff/,
    /mail.*status 3/,
    /the mail queue is damaged/,
    /prices.csv: No such file/,
    /LOCK TABLE orders/,
    /AS turnover/,
    /disk.*recordings/,
  ])
    expect.soft(told).toMatch(cause);
  expect(told).not.toContain(CARD);
});

test('an incident names the command that shows why requests failed', async () => {
  const [, command = ''] = /`kith (logs -a till [^`]+)`/.exec(await type('events -a till')) ?? [];
  expect(await type(command)).toContain('the bank does not answer');
});

test('a search finds one exception with its traceback, and names the host that it lacks', async () => {
  const found = await type('logs -a shop --grep keyerror -C 10');
  for (const text of ["KeyError: 'voucher'", 'Traceback', 'birch']) expect(found).toContain(text);
});

// The database and the job may have run on any host, so the tests below need all logs.
test("a host's lines return with it", { timeout: NIGHT_MS }, async () => {
  await cluster.peer('birch').start();
  await expect.poll(() => type('logs -a mail --grep fatal'), SOON).toContain('the mail queue is damaged');
});

test("no log has a statement's values", async () => {
  expect(await type('logs -a shop --grep orders')).toContain('INSERT INTO orders');
  for (const app of ['shop', 'kith-postgresql'])
    expect(await onCall.kith(['logs', '-a', app, '--grep', CARD])).toBe('');
});

test("a job's lines are found without a time, although others have followed them", async () => {
  expect(await type('logs -a shop --dyno scheduler')).toContain('No such file');
});
