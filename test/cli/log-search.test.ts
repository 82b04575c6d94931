import { expect, test, vi } from 'vitest';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { logReach } from '../../src/api/monitoring/log-reach.ts';
import type { PeerId } from '../../src/ids.ts';
import type { Member } from '../../src/ledger/cluster/cluster-types.ts';
import { logRetentionMs } from '../../src/ledger/log-retention/retention.ts';
import { startApi, type Harness } from '../api/harness.ts';
import { eventually } from '../helpers/eventually.ts';
import { fakeWorld, runKith } from './run-kith.ts';

async function blogOf(api: Harness) {
  const app = await api.deployedApp('blog');
  const env = { KITH_HOST: api.url, KITH_TOKEN: api.token, KITH_APP: 'blog' };
  let timeUs = 0;
  const say = (texts: readonly string[]): void => {
    for (const text of texts) {
      timeUs = Math.max(timeUs + 1, Date.now() * 1_000);
      api.logs.append({ app, source: 'app', process: 'web.1', text, timeUs });
    }
  };
  return { env, say, kith: (line: string) => runKith(line.split(' '), { env }) };
}

const textsOf = (stdout: string) => stdout.match(/(?<=\]: ).*/g);
const numbered = (length: number, text: string) => Array.from({ length }, (_, at) => `${text} ${at}`);

test('prints a range whole and in order, and says when -n cuts it', async () => {
  await using api = await startApi();
  const { say, kith } = await blogOf(api);
  const all = numbered(12_000, 'é'.padEnd(200, 'x'));
  say(all);
  const whole = await kith('logs --since 1h');
  expect(whole.stderr).toMatch(/^Searched (?![^]*Stopped)/);
  expect(textsOf(whole.stdout)).toEqual(all);
  const cut = await kith('logs -n 11000');
  expect(textsOf(cut.stdout)).toEqual(all.slice(-11_000));
  expect(cut.stderr).toContain('Stopped after the last 11000');
});

test('finds plain text with its context, and says how far back it saw if it finds nothing', async () => {
  await using api = await startApi();
  const { say, kith } = await blogOf(api);
  say(['a', 'b', 'KeyError(&+)', 'c', 'd']);
  expect(textsOf((await kith('logs --grep error(&+ -C 1')).stdout)).toEqual(['b', 'KeyError(&+)', 'c']);
  const line = String(JSON.parse((await kith('logs --grep error --json')).stdout));
  const [time] = line.split(' ');
  expect((await kith(`logs --since ${time} --until ${time}`)).stdout).toBe(`${line}\n`);
  const stderr = expect.stringMatching(/No lines match[^]*reaches back to[^]*keep lines for/);
  expect(await kith('logs --grep .*')).toEqual({ status: 0, stdout: '', stderr });
  expect((await api.call('GET', '/kith/apps/blog/logs?context=1')).status).toBe(422);
  for (const flags of ['-C 1', '--tail --until 1h', '--since soon', '--grep a -C 101'])
    expect((await kith(`logs ${flags}`)).status, flags).toBe(2);
});

test.each([0, 2_000])('a tail continues a search exactly, with %i lines between them', async (count) => {
  await using api = await startApi();
  const { say, env } = await blogOf(api);
  const between = numbered(count, 'hit');
  say(['hit early', 'a', 'b', 'hit old']);
  const tail = api.logs.tail.bind(api.logs);
  const tails = vi.spyOn(api.logs, 'tail').mockImplementationOnce((...args) => {
    say(between);
    return tail(...args);
  });
  const world = fakeWorld({ env });
  const running = runCli('logs --tail --grep HIT -n 1 -C 1'.split(' '), world);
  await eventually(() => tails.mock.calls.length > 0);
  say(['c', 'd', 'e', 'hit new']);
  await eventually(() => world.text('stdout').includes('hit new'));
  expect(textsOf(world.text('stdout'))).toEqual(['b', 'hit old', ...between, 'c', 'e', 'hit new']);
  vi.spyOn(world.stdout, 'write').mockImplementation(() => {
    throw new Error('The reader has left');
  });
  say(['hit last']);
  await running;
});

test('says so if a process has no recent lines, and the search for earlier ones fails', async () => {
  await using api = await startApi();
  const { kith } = await blogOf(api);
  vi.spyOn(api.logs, 'search').mockRejectedValue(new Error('broken'));
  const stderr = expect.stringContaining('Earlier lines were not searched');
  expect(await kith('logs --dyno worker')).toEqual({ status: 0, stdout: '', stderr });
});

test('an admin can shorten the week', async () => {
  await using api = await startApi();
  const { kith } = await blogOf(api);
  expect((await kith('cluster:set log-retention=2d week-of-logs=on')).status).toBe(0);
  expect((await kith('cluster:set week-of-logs=off')).stderr).toContain('log-retention=1d');
  expect((await kith('upgrade:finish week-of-logs --confirm upgrade')).status).toBe(0);
  expect((await kith('upgrade:finish web-ports --confirm upgrade')).stderr).toContain('Unknown step');
  for (const value of ['8d', '0h', '3'])
    expect((await kith(`cluster:set log-retention=${value}`)).status).toBe(2);
  expect(logRetentionMs(api.localPeer.view())).toBe(2 * 86_400_000);
  expect((await kith('logs --since 1w')).stderr).toContain('keep lines for 2d');
});

test('names hosts that are silent, away or removed since the range began, and lines that were dropped', async () => {
  await using api = await startApi();
  const member = (name: string, state: Member['state'] = 'member', ms = 0) =>
    [name as PeerId, { peer: name as PeerId, name, state, heads: [], since: { ms, n: 0 } }] as const;
  const members = new Map([
    member('ash'),
    member('birch'),
    member('cedar'),
    member('elm', 'removed', 2_000),
    member('fir', 'removed', 500),
  ]);
  const { missing, notes } = logReach({
    view: { ...api.localPeer.view(), members },
    app: { createdAt: 0 },
    found: {
      seen: [{ peer: 'ash' as PeerId, sinceUs: 5e6, cutBy: 'space', cutTypes: ['router'] }],
      missing: ['birch' as PeerId],
    },
    sinceUs: 1e6,
    untilUs: undefined,
    zone: 'UTC',
    now: 9_000,
  });
  expect(missing.map(({ host, reason }) => `${host.name} ${reason}`)).toEqual([
    'birch silent',
    'cedar away',
    'elm removed',
  ]);
  expect(notes).toContain('Lines of router before 1970-01-01 00:00:05 were dropped on ash to save space');
});
