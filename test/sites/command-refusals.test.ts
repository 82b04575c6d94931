import { expect, test } from 'vitest';
import { loadCommand } from '../../cli/commands.ts';
import { applyKept } from '../../cli/lib/deploys/compose/kept/apply-kept.ts';
import { dumpNameAtSite } from '../../cli/lib/data/databases/dump-name.ts';
import { appRemotes } from '../../cli/lib/deploys/push/git-setup.ts';
import { Context } from '../../cli/lib/line/context.ts';
import { goesToSites, parseArgs } from '../../cli/lib/line/parse-args.ts';
import { processWorld } from '../../cli/lib/line/world.ts';

test.each(['login', 'git:remote', 'service:remove', 'builds:create', 'upgrade'])(
  '%s refuses --site',
  async (name) => {
    const command = await loadCommand(name);
    expect(() => parseArgs(name, command, ['--site=leeds'])).toThrow(`Cannot use --site with ${name}`);
  },
);

test("a site's config vars stay at the office", async () => {
  expect(goesToSites('config:set', await loadCommand('config:set'))).toBe(false);
});

test('work at a site gets no token, git remote or Compose run, also for another app', async () => {
  const endpoint = { kind: 'http', base: 'http://office.invalid', token: 'secret' } as const;
  const first = new Context(processWorld(), { endpoint });
  first.goToSite('leeds', 'till');
  for (const context of [first, first.forApp('blog')]) {
    expect(() => context.endpoint).toThrow('--site');
    expect(await appRemotes(context, 'till')).toEqual([]);
    await expect(applyKept(context, 'shop')).rejects.toThrow('comes from a site');
  }
});

test("a site cannot choose the name of a dump's file", () => {
  const addon = { id: '../latest', name: 'latest' };
  expect(dumpNameAtSite(addon, undefined, 'kith-postgresql')).toMatch(/^kith-postgresql-[a-z]+-\d{5}$/);
  expect(dumpNameAtSite(addon, 'latest', 'kith-postgresql')).toBe('latest');
});
