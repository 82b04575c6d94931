// @module-tag docker
import { afterAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { answers } from '../cluster/apps.ts';
import { useCluster } from '../cluster/cluster.ts';
import { useSharedCluster } from '../cluster/shared-cluster.ts';
import { startRegistry, webImage } from '../helpers/images.ts';
import { PeerCli } from '../deploys/import/peer-cli.ts';

const from = useSharedCluster('docker').peer('ash');
const to = useCluster(1, { KITH_RUNTIME: 'docker' }).peer('ash');

afterAll(async () => {
  to.kill();
  await removeFromEngine(to.dir);
});

test('an image moves with its container settings, without its registry', async () => {
  const [there, here] = [new PeerCli(from), new PeerCli(to)];
  await there.run('apps:create site --no-remote');
  const body = JSON.stringify({ stop_timeout: 1, files: { '/www/mounted': { content: btoa('mounted') } } });
  await from.call('/kith/apps/site/containers/web', { method: 'PATCH', body });
  {
    await using registry = await startRegistry();
    await registry.allow(from);
    await there.run(`deploy ${await registry.push('site', webImage('one'))} -a site`);
  }
  here.env = { KITH_FROM_TOKEN: from.token };
  await here.run(`import site --from ${from.api}`);
  await answers(to, 'site', /^one$/);
  await answers(to, 'site', /^mounted$/, '/mounted');
  const { digest } = await from.call<{ digest: string }>('/kith/apps/site/image');
  expect(await to.call('/kith/apps/site/image')).toMatchObject({ digest });
});
