import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readConfig } from '../../agent/boot/config/config.ts';
import { idleAgentSettings } from '../../agent/boot/config/idle-agent-settings.ts';
import { NO_LAYOUT } from '../../src/ledger/apps/layout.ts';
import { formatInvite } from '../../src/peer/invite-token.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const LAYOUT = 'GET /kith/apps/blog/layout';
const DOCKERFILE = { [LAYOUT]: { ...NO_LAYOUT, dockerfile: 'Dockerfile' } };
const BUILDPACKS = { 'GET /apps/blog/buildpack-installations': [{ buildpack: { url: 'heroku/go' } }] };

test.each<[string, Record<string, object>, string | null]>([
  ['buildpacks:set heroku/go', DOCKERFILE, 'builds:unset dockerfile'],
  ['stack:set debian-13', DOCKERFILE, 'builds:unset dockerfile'],
  ['stack:set debian-13', { [LAYOUT]: NO_LAYOUT }, null],
  ['stack:set container', BUILDPACKS, 'buildpacks:clear'],
  ['stack:set container', { ...BUILDPACKS, ...DOCKERFILE }, null],
  ['stack:set container', { 'GET /kith/peers': [{ runtime: 'process' }] }, 'No host uses Docker'],
  ['builds:set watch=lib', {}, 'repo:connect'],
  ['builds:set watch=lib', { 'GET /kith/apps/blog/repository': {} }, null],
  ['cluster:set rehearsal=on', { 'PATCH /kith/cluster': { rehearsal: true } }, 'A rehearsal holds back'],
  ['cluster:set rehearsal=off', { 'PATCH /kith/cluster': { rehearsal: false } }, null],
  ['ps:type web=basic', { 'PATCH /apps/blog/formation': [{ warnings: ['Unsized'] }] }, 'Unsized'],
])('`kith %s` with %j succeeds, with the warning %s', async (line, answers, warning) => {
  await using stub = await StubApi.start();
  stub
    .on('PATCH /apps/blog', {})
    .on('PATCH /kith/cluster', {})
    .on('PATCH /kith/apps/blog/layout', NO_LAYOUT)
    .on('PUT /apps/blog/buildpack-installations', [])
    .on('GET /apps/blog/formation', []);
  for (const [route, answer] of Object.entries(answers)) stub.on(route, answer);
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' };
  const { status, stderr } = await runKith(line.split(' '), { env });
  expect(status).toBe(0);
  expect(stderr.match(/Warning.*/g)).toEqual(warning === null ? null : [expect.stringContaining(warning)]);
});

test('`kith cluster:set` names the setting that is close to a mistyped one', async () => {
  await using stub = await StubApi.start();
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret' };
  const { status, stderr } = await runKith(['cluster:set', 'rehersal=off'], { env });
  expect([status, stderr]).toEqual([2, expect.stringContaining('rehearsal=off')]);
});

const invite = (cluster: string): string =>
  formatInvite({ cluster, invite: 'i', secret: 's', addrs: [], expiresAt: 0 });

test.each<[object, string, readonly string[]]>([
  [{}, 'process', []],
  [{ 'stack-image': 'heroku/heroku:24', 'dyno-disk': 100 }, 'process', ['stack-image', 'dyno-disk']],
  [{ 'stack-image': 'heroku/heroku:24', 'dyno-disk': 100 }, 'docker', []],
  [{ data: '/mnt/kith' }, 'docker', ['data']],
  [{ data: true, join: 'text' }, 'docker', []],
  [{ join: invite('other') }, 'docker', ['join']],
  [{ join: invite('own') }, 'docker', []],
])('an agent with %j and the runtime %s names the idle settings %j', async (settings, runtime, names) => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, 'kith.json'), JSON.stringify(settings));
  const notes = idleAgentSettings(readConfig(['--data', dir.path], {}), runtime, 'own');
  expect(notes.map((note) => note.split(' ')[2])).toEqual(names);
});
