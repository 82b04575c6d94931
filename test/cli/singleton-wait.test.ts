import { expect, test } from 'vitest';
import type { SlotKey } from '../../src/ids.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import { NORMAL_WAITS } from '../../src/lib/limits/lease-waits.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import { appId } from '../ledger/builders.ts';
import { appOf, dynoOf } from './resources.ts';
import { runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';
import type { UnplacedTag } from '../../src/dynos/placement/types.ts';
import { dynoProblems } from '../../src/monitoring/problems/checks/apps.ts';

test.each(['ps -a blog', 'ps --all'])('%s lists a waiting singleton once', async (line) => {
  await using stub = await StubApi.start();
  stub
    .on('GET /apps', [appOf()])
    .on('GET /apps/blog/dynos', [dynoOf({ name: 'web.1', state: 'starting' })])
    .on('GET /apps/blog/formation', [])
    .on('GET /kith/apps/blog/crashes', [])
    .on('GET /kith/apps/blog/unplaced', [{ dyno: 'web.1', reason: NORMAL_WAITS.abstained }]);
  const { stdout } = await runKith(line.split(' '), { env: { KITH_HOST: stub.host, KITH_TOKEN: 'secret' } });
  expect(stdout.match(/web\.1\W+\w+/g)).toEqual([expect.stringContaining('waiting')]);
});

test("doctor reports a singleton's wait as an error only if it lasts or needs help", () => {
  const slot = `${appId(1)}/web/1` as SlotKey;
  const dynos = [{ slot, phase: 'fetching', since: 0, crashes: 0 }];
  const status = { verdict: 'alive', facts: { dynos, shy: [] } } as unknown as PeerStatus;
  const severity = (tag: UnplacedTag, now: number): string | undefined =>
    dynoProblems(emptyFold().view, [status], [{ slot, tag, reason: '', peers: [] }], now)[0]?.severity;
  expect(severity('normal-wait', 29_000)).toBe('info');
  expect(severity('normal-wait', 120_000)).toBe('error');
  expect(severity('lease', 0)).toBe('error');
});
