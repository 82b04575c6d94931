// @module-tag nodejs
// @module-tag curl
// @module-tag jq
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must, run } from '../../scripts/lib/kith.ts';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import { Acme, urlOf } from '../data/addons/acme.ts';
import { eventually } from '../helpers/eventually.ts';
import { freePort } from '../helpers/free-port.ts';
import { QUICK_RELEASES, useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';
import { answers } from './apps.ts';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import type { DynoResource } from '../../src/api/dynos/dyno.ts';

const DEPLOY_MS = 480_000;
const cluster = useCluster(3, QUICK_RELEASES);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');

const newest = async (peer: Peer, app: string): Promise<ReleaseResource | undefined> => {
  const releases = await peer.json<readonly ReleaseResource[]>(['releases', '-a', app]);
  return releases[0];
};

const FILES = {
  'server.js': "require('http').createServer((_, r) => r.end('up')).listen(process.env.PORT)",
  Procfile:
    'web: node server.js\nrelease: echo "migrating as $HEROKU_RELEASE_VERSION with $MODE"; exit ${BREAK:-0}\n',
  'app.json': '{"scripts":{"postdeploy":"echo seeded"}}',
};

test(
  'the release command runs first and streams to the push; if it fails, the old release keeps running',
  { timeout: DEPLOY_MS },
  async () => {
    await ash.kith(['apps:create', 'shop', '--no-remote']);
    await ash.kith(['config:set', 'MODE=prod', '-a', 'shop']);
    const repo = await Repo.create(join(cluster.dir, 'source', 'shop'), FILES);
    const { stderr } = must(await repo.push(ash, 'shop'));
    for (const line of [
      'Release command declared: this new release will not be available until the command succeeds.',
      'Running release command...',
      'migrating as v4 with prod',
      'Waiting for release.... done.',
      "postdeploy, which may erase data: kith run -a shop 'echo seeded'",
    ])
      expect(stderr).toContain(line);
    expect(stderr).not.toMatch(/postdeploy script follows|remote: seeded/);
    expect(await newest(birch, 'shop')).toMatchObject({ version: 4, status: 'succeeded', current: true });

    await birch.kith(['config:set', 'BREAK=3', '-a', 'shop']);
    // The command starts shortly after the release is created.
    await eventually(
      async () => (await birch.kith(['releases:output', 'v5', '-a', 'shop'])).includes('migrating as v5'),
      { withinMs: WAIT_MS },
    );
    await repo.commit({ 'more.txt': 'more' });
    const failed = await repo.push(birch, 'shop');
    expect(failed.status).toBe(1);
    expect(failed.stderr).not.toMatch(/deployed to Kith|Verifying deploy/);
    expect(failed.stderr).toContain('Release command failed, this version of the app has not been deployed');
    expect(failed.stderr).toContain('It exited with status 3');
    expect(await newest(ash, 'shop')).toMatchObject({ version: 6, status: 'failed', current: false });
    const back = await ash.tryKith(['rollback', 'v6', '-a', 'shop']);
    expect(back.stderr).toContain('its release command failed');

    expect((await ash.tryKith(['ps:wait', '-a', 'shop'])).status).toBe(1);
    await ash.kith(['config:unset', 'BREAK', '-a', 'shop']);
    expect(await ash.json(['releases:retry', '-a', 'shop'])).toMatchObject({
      description: expect.stringContaining('Retry of v6') as string,
      outcome: { state: 'live' },
    });
    expect(await repo.refsAt(ash, 'shop')).toContain((await repo.git('rev-parse', 'HEAD')).trim());
  },
);

test(
  "the release command runs once with a new add-on's config vars, but not when their values change",
  { timeout: DEPLOY_MS },
  async () => {
    await using acme = await new Acme().start();
    await ash.call('/kith/providers', { method: 'POST', body: JSON.stringify(acme.manifest) });
    await ash.kith(['apps:create', 'adds', '--no-remote']);
    const Procfile = 'worker: sleep 1000\nrelease: echo "migrating $REDIS_URL"\n';
    must(await (await Repo.create(join(cluster.dir, 'source', 'adds'), { Procfile })).push(ash, 'adds'));
    const { id } = await birch.json<AddonResource>(['addons:create', 'acme-redis', '-a', 'adds']);
    const after = (description: RegExp) =>
      eventually(
        async () => {
          const release = await newest(ash, 'adds');
          return release?.status === 'succeeded' && description.test(release.description) ? release : null;
        },
        { withinMs: WAIT_MS },
      );
    const added = await after(/completed provisioning/);
    expect(await ash.kith(['releases:output', `v${added.version}`, '-a', 'adds'])).toContain(
      `migrating ${urlOf(id)}`,
    );
    expect(await birch.json(['releases', '-a', 'adds'])).toMatchObject([
      { output_stream_url: expect.any(String) as string },
      { description: expect.stringMatching(/^Attach REDIS/) as string, output_stream_url: null },
      { description: expect.stringMatching(/^Deploy/) as string },
      {},
      {},
    ]);
    const { access_token: token } = await acme.tokensOf(id, birch.api);
    const rotated = await fetch(`${birch.api}/addons/${id}/config`, {
      method: 'PATCH',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ config: [{ name: 'REDIS_URL', value: 'redis://rotated' }] }),
    });
    expect(rotated.status).toBe(200);
    expect(await after(/^Update REDIS/)).toMatchObject({ output_stream_url: null, current: true });
  },
);

const SLOW = { timeout: DEPLOY_MS };

/** An app that shows `text`, and exits at its start unless the config var `needs` is set. */
const siteOf = (text: string, needs = 'PORT') => ({
  Procfile: 'web: sh start.sh\n',
  'start.sh': `[ -n "$${needs}" ] || { echo "${needs} is missing"; exit 1; }; exec node server.js`,
  'server.js': `setInterval(() => console.log('chatter'), 100); ${FILES['server.js'].replace("'up'", `'${text}'`)}`,
});

async function liveSite(app: string, text = 'one'): Promise<Repo> {
  await ash.kith(['apps:create', app, '--no-remote']);
  const repo = await Repo.create(join(cluster.dir, 'source', app), siteOf(text));
  must(await repo.push(ash, app));
  return repo;
}

test(
  "a push at another host shows the first crash, and the command for the app's own port",
  SLOW,
  async () => {
    const port = await freePort();
    await ash.kith(['apps:create', 'fixed', '--no-remote']);
    const repo = await Repo.create(join(cluster.dir, 'source', 'fixed'), siteOf('up', 'KEY'));
    expect((await repo.push(ash, 'fixed')).stderr).toMatch(/last lines of web\.1.*KEY is missing.*failed/s);
    await ash.kith(['ps:pin', 'web', '--peer', 'birch', '-a', 'fixed']);

    await repo.commit({
      Procfile: 'web: node server.js\n',
      'server.js': FILES['server.js'].replace('process.env.PORT', `${port}, '127.0.0.1'`),
    });
    const pushing = repo.push(ash, 'fixed');
    const command = `ps:set web port=${port} -a fixed`;
    const isTold = async () =>
      (await ash.json<readonly DynoResource[]>(['ps', '-a', 'fixed'])).some(({ hint }) =>
        hint?.endsWith(command),
      );
    await eventually(isTold, { withinMs: WAIT_MS });
    await ash.kith(command.split(' '));
    expect(must(await pushing).stderr).toMatch(new RegExp(`127.0.0.1:${port}.*${command}.*is live`, 's'));
    await answers(ash, 'fixed', /up/);
    await ash.kith(['apps:destroy', 'fixed', '--confirm', 'fixed']);
  },
);

test('a push that crashes fails, and can be repeated or amended at any host', SLOW, async () => {
  const repo = await liveSite('site');
  await repo.commit(siteOf('two', 'KEY'));
  for (const peer of [ash, birch]) {
    const { status, stderr } = await repo.push(peer, 'site');
    expect(stderr).toMatch(/last lines of web\.1.*KEY is missing.*v3 still serves.*releases:retry/s);
    expect(stderr).not.toMatch(/chatter|deployed to Kith/);
    expect(status).toBe(1);
  }
  await repo.git('reset', '--soft', 'HEAD^');
  const amended = await repo.commit(siteOf('three', 'KEY'));
  expect((await repo.push(ash, 'site')).stderr).toContain('v6 failed');
  expect(await repo.refsAt(birch, 'site')).not.toContain(amended);

  await birch.kith(['config:set', 'KEY=1', '-a', 'site']);
  await birch.kith(['ps:wait', '--strict', '-a', 'site']);
  expect(await repo.refsAt(birch, 'site')).toContain(amended);
  await repo.commit(siteOf('four'));
  expect(must(await repo.push(ash, 'site')).stderr).toMatch(/v9 is live.*deployed to Kith/s);
  expect((await ash.dynos('site')).filter(({ state }) => state === 'up')).toHaveLength(1);
  expect(await ash.tryKith(['rollback', 'v4', '-a', 'site'])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('v9 still serves') as string,
  });
});

test('a promotion takes the release that it names or that serves, and no failed one', SLOW, async () => {
  const repo = await liveSite('stage', 'approved');
  await repo.commit(siteOf('serving'));
  must(await repo.push(ash, 'stage'));
  await repo.commit(siteOf('broken', 'KEY'));
  expect(await ash.tryKith(['builds:create', '--source', repo.dir, '-a', 'stage'])).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/KEY is missing.*v4 still serves/s) as string,
  });
  await ash.kith(['apps:create', 'prod', '--no-remote']);
  await ash.kith(['pipelines:create', 'line', '-a', 'stage', '--stage', 'staging']);
  await ash.kith(['pipelines:add', 'line', '-a', 'prod', '--stage', 'production']);
  const promote = () => ash.tryKith(['pipelines:promote', '-a', 'stage']);
  expect(must(await promote()).stderr).toMatch(/promotes v4.*v5\s+failed/s);
  await answers(ash, 'prod', /serving/);

  const promoteNamed = async (label: string) => {
    const { id } = await ash.call<ReleaseResource>(`/apps/stage/releases/${label}`);
    const source = { app: { id: 'stage' }, release: { id } };
    const body = JSON.stringify({ pipeline: { id: 'line' }, source, targets: [{ app: { id: 'prod' } }] });
    return ash.call('/pipeline-promotions', { method: 'POST', body });
  };
  await expect(promoteNamed('v5')).rejects.toThrow('v5 failed');
  await promoteNamed('v3');
  await answers(ash, 'prod', /approved/);

  expect(await ash.json(['releases:retry', '--force', '-a', 'stage'])).toMatchObject({
    current: true,
    outcome: { state: 'failed' },
  });
  expect((await promote()).stderr).toContain('Cannot promote "stage": v6 failed');
});

test(
  'a first push that crashes is accepted, and a later one on a volume offers the way back',
  SLOW,
  async () => {
    await ash.kith(['apps:create', 'files', '--no-remote']);
    const repo = await Repo.create(join(cluster.dir, 'source', 'files'), siteOf('one', 'KEY'));
    expect(must(await repo.push(ash, 'files')).stderr).toContain('KEY is missing');
    await ash.kith(['volumes:create', 'data', '-a', 'files']);
    await ash.kith(['config:set', 'KEY=1', '-a', 'files']);
    await ash.kith(['ps:wait', '--strict', '-a', 'files']);
    await repo.commit(siteOf('two', 'OTHER'));
    expect(await repo.push(ash, 'files')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('--with-data') as string,
    });
  },
);

test("an earlier manual's deploy.sh works", SLOW, async () => {
  const app = 'script';
  const repo = await liveSite(app);
  const ca = await (await fetch(`${ash.api}/kith/ca.pem`)).text();
  const env = {
    KITH_HOST: ash.api,
    KITH_TOKEN: ash.token,
    KITH_APP: app,
    KITH_CA: ca,
    TMPDIR: cluster.dir,
  };
  const deploy = () =>
    run('bash', [join(ROOT, 'test/fixtures/deploy.sh')], { cwd: repo.dir, env, withinMs: DEPLOY_MS });
  await repo.commit({ Procfile: 'web: sh start.sh\nrelease: false\n' });
  expect((await deploy()).status).toBe(1);
  await repo.commit(siteOf('two'));
  must(await deploy());
  await answers(ash, app, /two/);
});
