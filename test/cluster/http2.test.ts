// @module-tag nodejs
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../helpers/temp-dir.ts';
import { answers, deploy } from './apps.ts';
import { useCluster } from './cluster.ts';

const SERVER = `require(process.env.KITH_HTTP2 ? 'http2' : 'http')
  .createServer((request, response) => response.end(request.httpVersion))
  .listen(process.env.PORT);`;

const ash = useCluster(1).peer('ash');

test('each dyno gets the protocol that its release sets', { timeout: 240_000 }, async () => {
  await using source = await tempDir('kith-http2-');
  writeFileSync(join(source.path, 'Procfile'), 'web: node server.cjs\n');
  writeFileSync(join(source.path, 'server.cjs'), SERVER);
  await deploy(ash, 'echo', source.path);
  await answers(ash, 'echo', /1\.1/);
  await ash.kith(['config:set', 'KITH_HTTP2=web', '-a', 'echo']);
  await answers(ash, 'echo', /2\.0/);
  await ash.kith(['releases:rollback', '-a', 'echo']);
  await answers(ash, 'echo', /1\.1/);
  expect(await ash.kith(['logs', '-a', 'echo'])).not.toContain('at=error');
});
