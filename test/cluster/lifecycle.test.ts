// @module-tag python
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { DynoUsageResource } from '../../src/api/dynos/dyno-usage.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, formationMet } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';

/** Rounded down to the second, like the API's dyno timestamps. */
const began = Math.floor(Date.now() / 1_000) * 1_000;
const TEST_MS = 480_000;
const APP = 'hungry';
const cluster = useCluster(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');

/** Holds 560 MiB, more than the quota of `Basic` and less than twice as much. */
const WORKER = `import time
hold = b'x' * (560 << 20)
print('full', flush=True)
time.sleep(100000)
`;

type PsJson = readonly { readonly name: string; readonly usage: DynoUsageResource | null }[];

function writeHungryApp(): string {
  const dir = join(cluster.dir, 'hungry');
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'Procfile'), 'web: python3 -m http.server $PORT\nworker: python3 worker.py\n');
  writeFileSync(join(dir, 'worker.py'), WORKER);
  return dir;
}

test(
  'a dyno over its memory quota logs R14 on any peer, and ps shows its usage',
  { timeout: TEST_MS },
  async () => {
    await deploy(ash, APP, writeHungryApp());
    await ash.kith(['features:enable', 'log-runtime-metrics', '-a', APP]);
    await ash.kith(['ps:scale', 'web=1', 'worker=1', '-a', APP]);
    await formationMet(birch, APP, 2);
    await eventually(
      async () => {
        for (const peer of [ash, birch]) {
          const dynos = await peer.json<PsJson>(['ps', '-a', APP]);
          const worker = dynos.find(({ name }) => name === 'worker.1');
          expect(worker?.usage?.memory_quota_mib).toBe(512);
          expect(worker?.usage?.memory_mib).toBeGreaterThan(550);
        }
        const log = await birch.kith(['logs', '-n', '500', '-a', APP]);
        expect(log).toMatch(
          /heroku\[worker\.1\]: Process running mem=5\d\dM\(1\d\d\.\d%\)\n.*Error R14 \(Memory quota exceeded\)/,
        );
        expect(log).toMatch(/heroku\[web\.1\]: source=web\.1 dyno=heroku\.[-\w.]+ sample#memory_total=\d/);
        return true;
      },
      // Memory usage is reported every 20 s.
      { withinMs: 3 * WAIT_MS, everyMs: 1_000 },
    );
  },
);

test("an agent restart does not reset a dyno's uptime", { timeout: TEST_MS }, async () => {
  const before = await formationMet(ash, APP, 2);
  await ash.kith(['ps:type', 'worker=standard-2x', '-a', APP]);
  const sized = await formationMet(birch, APP, 2, (dynos) =>
    dynos.some(({ size }) => size === 'Standard-2X'),
  );
  expect(sized.find(({ type }) => type === 'web')?.id).toBe(before.find(({ type }) => type === 'web')?.id);
  for (const peer of [ash, birch]) {
    peer.agent.signalAgent('SIGHUP');
    await peer.agent.exited();
    await peer.start();
  }
  const after = await formationMet(ash, APP, 2);
  for (const dyno of after) {
    const was = sized.find(({ id }) => id === dyno.id);
    // The new agent reports the launch time, which is no later than when the first agent saw the dyno come up.
    expect(Date.parse(dyno.updated_at)).toBeLessThanOrEqual(Date.parse(was?.updated_at ?? ''));
    expect(Date.parse(dyno.updated_at)).toBeGreaterThanOrEqual(began);
  }
});
