import { expect, test } from 'vitest';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { fakeWorld } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

test.for([
  { line: 'apps', isTTY: true, isListed: false },
  { line: 'apps --all', isTTY: true, isListed: true },
  { line: 'apps --json', isTTY: true, isListed: true },
  { line: 'apps', isTTY: false, isListed: true },
])("hides Kith's servers only from a person: $line, terminal $isTTY", async ({ line, isTTY, isListed }) => {
  await using stub = await StubApi.start();
  stub.on('GET /apps', [{ name: 'blog' }, { name: 'kith-redis', internal: true }]);
  const world = fakeWorld({ env: { KITH_HOST: stub.host, KITH_TOKEN: 'secret' } });
  Object.assign(world.stdout, { isTTY });
  expect(await runCli(line.split(' '), world)).toBe(0);
  const printed = world.text('stdout');
  expect([printed.includes('blog'), printed.includes('kith-redis')]).toEqual([true, isListed]);
});
