// @module-tag python
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { appRequest } from '../../scripts/lib/app-request.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, writeApp } from './apps.ts';
import { SOON, useCluster, WAIT_MS } from './cluster.ts';
import { Heroku } from '../heroku-cli/heroku.ts';

const APP = 'blog';
const SLOW = { timeout: 300_000 };
const cluster = useCluster(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');

const kith = (...args: readonly string[]): Promise<string> => ash.kith([...args, '-a', APP]);
const states = async (): Promise<string> => (await ash.dynos(APP)).map(({ state }) => state).join();
const asleep = (): Promise<unknown> =>
  eventually(async () => (await states()) === 'idle,idle', { withinMs: WAIT_MS, everyMs: 100 });

test('an app without requests goes idle with its worker, and is not reported as down', SLOW, async () => {
  await deploy(ash, APP, writeApp(join(cluster.dir, APP)));
  await kith('ps:scale', 'web=1:free', 'worker=1');
  expect(await kith('ps:autosleep')).toContain('sleeps after 30 minutes');
  expect((await ash.tryKith(['ps:autosleep', '0', '-a', APP])).stderr).toContain(
    'from 0.05 to 10080 minutes',
  );
  await kith('ps:autosleep', '0.05');
  await asleep();
  await kith('ps:wait');
  expect(await kith('ps')).toContain('web.1: idle');
  expect(await new Heroku(cluster).run('ps', '-a', APP)).toContain('web.1: idle');
  await expect.poll(() => kith('logs'), SOON).toContain('heroku[web.1]: Idling');
  expect((await ash.tryKith(['doctor'])).stdout).not.toContain(`of "${APP}"`);
  expect((await ash.tryKith(['ps:exec', '-a', APP, 'true'])).stderr).toContain('the app is asleep');
});

test('requests are held while the app wakes, even at a peer whose agent restarts', SLOW, async () => {
  birch.agent.signalAgent('SIGKILL');
  await birch.agent.exited();
  const bodies = ['one', 'two', 'three'];
  const held = bodies.map((body) => appRequest(birch.agent.ready.http, APP, '/', { method: 'POST', body }));
  await birch.start();
  expect(await Promise.all(held)).toEqual(bodies.map((body) => ({ status: 200, body })));
  await expect.poll(() => kith('logs'), SOON).toContain('heroku[web.1]: Unidling');
});
