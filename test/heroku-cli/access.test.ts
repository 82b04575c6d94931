import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must, run } from '../../scripts/lib/kith.ts';
import { useSharedCluster } from '../cluster/shared-cluster.ts';
import { Heroku, PROGRAM, useHeroku } from './heroku.ts';
import { openTerminal } from '../helpers/terminal.ts';

const cluster = useSharedCluster();
const heroku = useHeroku(cluster);
const APP = 'vault';
const BOB = 'bob@example.com';
let bobToken = '';
const bob = new Heroku(cluster, 'bob', () => bobToken);

test('adds, lists, updates and removes collaborators', async () => {
  await heroku.run('apps:create', APP);
  await heroku.prints(['access', '-a', APP], /admin@ash +admin +deploy, manage, operate, view/);
  await heroku.run('access:add', BOB, '-a', APP, '-p', 'deploy,view');
  await heroku.prints(['access', '-a', APP], /bob@example\.com +\S+ +deploy, view/);
  await heroku.run('access:update', BOB, '-a', APP, '-p', 'operate');
  await heroku.prints(['access', '-a', APP], /bob@example\.com +\S+ +operate, view/);
  const access = await heroku.json<readonly { user: { email: string } }[]>('access', '-a', APP);
  expect(access.map(({ user }) => user.email)).toContain(BOB);
  await heroku.run('access:remove', BOB, '-a', APP);
  await heroku.prints(['access', '-a', APP], /^((?!bob@)[^])*$/);
  expect(await heroku.fails('access:remove', BOB, '-a', APP)).toMatchObject({ status: 2 });
});

test('presents the cluster as a team, and adds, lists, updates and removes its members', async () => {
  const team = (await heroku.prints(['teams'], /ash +admin/)).includes('ash') ? 'ash' : '';
  await heroku.run('members:add', BOB, '--role', 'member', '--team', team);
  await heroku.prints(['members', '--team', team], /bob@example\.com +member/);
  await heroku.run('members:set', BOB, '--role', 'collaborator', '--team', team);
  await heroku.prints(['members', '--team', team, '--role', 'admin'], 'admin@ash', /^((?!bob@)[^])*$/);
  await heroku.run('members:set', BOB, '--role', 'member', '--team', team);
  await heroku.prints(['members', '--team', team], /bob@example\.com +member/);
  await heroku.run('members:remove', BOB, '--team', team);
  await heroku.prints(['members', '--team', team], /^((?!bob@)[^])*$/);
});

test("every peer enforces the role and permissions of a token's user", async () => {
  const made = await cluster.peer('birch').json<{ token: string }>(['tokens:create', BOB]);
  bobToken = made.token;
  await bob.prints(['auth:whoami'], BOB);
  await heroku.run('members:set', BOB, '--role', 'collaborator', '--team', 'ash');
  await heroku.prints(['members', '--team', 'ash'], /bob@example\.com +collaborator/);
  expect((await bob.fails('config', '-a', APP)).status).toBe(2);
  await heroku.run('access:add', BOB, '-a', APP, '-p', 'view,operate');
  await heroku.prints(['access', '-a', APP], BOB);
  await bob.prints(['ps', '-a', APP], 'No dynos on vault');
  const refused = await bob.fails('apps:destroy', '-a', APP, '--confirm', APP);
  expect(refused).toEqual({ status: 2, said: expect.stringMatching(/forbidden/) });
});

test('creates, lists, shows, updates, rotates and revokes authorizations', async () => {
  const created = await heroku.run('authorizations:create', '-d', 'for ci', '-e', '3600', '-s', 'read');
  expect(created).toMatch(/Description: for ci[^]*Scope: +read[^]*Token: +kith-[^]*Expires at:/);
  const id = /ID: +(\S+)/.exec(created)?.[1] ?? '';
  const token = /Token: +(\S+)/.exec(created)?.[1] ?? '';
  await heroku.prints(['authorizations'], new RegExp(`for ci +${id} +read`));
  expect(await heroku.run('authorizations:info', id)).toContain('for ci');
  const ci = new Heroku(cluster, 'ci', () => token);
  await ci.prints(['apps', '--all'], APP);
  expect((await ci.fails('apps:create', 'nope')).status).toBe(2);
  await heroku.run('authorizations:update', id, '-d', 'for tests');
  await heroku.prints(['authorizations'], 'for tests');
  const rotated = /Token: +(\S+)/.exec(await heroku.run('authorizations:rotate', id))?.[1];
  expect(rotated).toMatch(/^kith-/);
  expect(rotated).not.toBe(token);
  await new Heroku(cluster, 'rotated', () => rotated ?? '').prints(['auth:whoami'], 'admin@ash');
  await heroku.run('authorizations:revoke', id);
  await heroku.prints(['authorizations'], /^((?!for tests)[^])*$/);
  expect((await heroku.run('authorizations:create', '--short', '-d', 'short')).trim()).toMatch(/^kith-\S+$/);
  expect(await heroku.run('auth:token')).toBe(`${cluster.peer('ash').token}\n`);
});

test(
  'logs in with a token as the password, uses the saved login, and logs out',
  { timeout: 600_000 },
  async () => {
    const person = new Heroku(cluster, 'person');
    const peer = person.next();
    const env = { ...(await person.env(peer)), HEROKU_NETRC_WRITE: 'true' };
    const { HEROKU_API_KEY: token = '', ...loggedOut } = env as Record<string, string>;
    {
      using terminal = openTerminal(PROGRAM, ['login', '-i'], loggedOut);
      await terminal.shows(/Email/);
      terminal.type('admin@ash\r');
      await terminal.shows(/Password/);
      terminal.type(`${token}\r`);
      await terminal.shows(/Logged in as admin@ash/);
      expect(await terminal.ended).toBe(0);
    }
    const netrc = readFileSync(join(person.home, '.netrc'), 'utf8');
    expect(netrc).toContain(new URL(peer.api).host);
    expect(netrc).not.toContain(token);
    const asPerson = { cwd: person.home, env: loggedOut, isBare: true };
    expect(must(await run(PROGRAM, ['auth:whoami'], asPerson)).stdout).toBe('admin@ash\n');
    must(await run(PROGRAM, ['auth:logout'], asPerson));
    expect((await run(PROGRAM, ['auth:whoami'], asPerson)).status).toBe(100);
    expect(await heroku.run('auth:whoami')).toBe('admin@ash\n');
  },
);

test('unsupported features return an empty list or an explanation', async () => {
  expect(await heroku.run('sessions')).toContain('No OAuth sessions');
  expect(await heroku.run('clients')).toContain('No OAuth clients');
  expect((await heroku.try(['keys'])).stderr).toContain('no SSH keys');
  expect(await heroku.run('webhooks', '-a', APP)).toContain('has no webhooks');
  const refused = await heroku.fails(
    'webhooks:add',
    '-i',
    'api:dyno',
    '-l',
    'notify',
    '-u',
    'http://x',
    '-a',
    APP,
  );
  expect(refused).toEqual({ status: 2, said: expect.stringContaining('webhooks') });
});

test('an app is transferred to another user', async () => {
  await heroku.run('apps:transfer', BOB, '-a', APP);
  await heroku.prints(['apps:info', '-a', APP], /Owner: +bob@example\.com/);
});
