import { describe, expect, test } from 'vitest';
import { manualPage } from '../../../cli/lib/line/manual-page.ts';
import { readManual } from '../../../outside/manual-file.ts';
import { ManualSearch, type Hit } from '../../../src/lib/manual/manual-search.ts';
import { excerptAt, passagesOf, sectionsOf } from '../../../src/lib/manual/sections.ts';

const pages = await readManual();
const manual = new ManualSearch();
for (const page of pages) manual.add(page);

const textOf = (hit?: Hit): string => hit?.excerpt.map(({ text }) => text).join('') ?? '';

/** A page's name stands for any of its sections. If an edit breaks a row, add the reader's words to a heading or to the table of tasks. */
const QUESTIONS = {
  'disk full': 'trouble/bad-disk#a-full-disk',
  'how do I restore a backup': 'trouble/lost-data',
  'restoring my db': 'trouble/lost-data#restore-a-database-or-volume',
  'I deleted a file': 'trouble/lost-data#find-a-deleted-file',
  'accidentally destroyed app': 'trouble/trash',
  'host died': 'trouble/dead-host',
  'server stolen': 'trouble/stolen',
  'forgot password': 'hosts/people',
  '2fa': 'hosts/people',
  'add user': 'hosts/people',
  'add a second machine': 'hosts/hosts#add-a-host',
  uninstall: 'hosts/hosts#uninstall-kith',
  'upgrade kith': 'hosts/upgrades',
  'raspberry pi': 'hosts/architectures',
  proxmox: 'hosts/service#in-an-lxc-container',
  tailscale: 'hosts/networks#vpn',
  'custom domain': 'network/names#domains',
  'ssl cert': 'network/https',
  "let's encrypt": 'network/https',
  'wildcard certificate': 'network/https#wildcards-and-dns-challenges',
  'cloudflare tunnel': 'network/addresses#behind-a-proxy-or-tunnel',
  'port 80 already in use': 'network/names#ports-80-and-443',
  'redirect www': 'network/rules#redirects',
  'maintenance mode': 'network/rules#maintenance-and-error-pages',
  'basic auth': 'network/who-may-visit#basic-auth',
  'set env var': 'deploys/config-vars',
  rollback: 'deploys/releases#roll-back-a-release',
  'undo a deploy': 'deploys/releases',
  'run migrations': 'deploys/releases#release-phase',
  'deploy on push from github': 'deploys/repositories',
  'github actions': 'deploys/ci',
  'review apps': 'deploys/pipelines#review-apps',
  'docker-compose.yml': 'deploys/compose',
  'migrate from heroku': 'guides/leaving-heroku',
  django: 'deploys/python',
  rails: 'deploys/languages#ruby',
  'node version': 'deploys/languages#nodejs',
  'upload too large': 'deploys/web-servers#uploads-events-and-redirects',
  'cron job': 'dynos/jobs',
  'app keeps crashing': 'dynos/running#why-a-dyno-crashed',
  'open a shell': 'dynos/running#a-shell-in-a-running-dyno',
  'zigbee usb stick': 'dynos/running#pins-and-devices',
  'gpu transcoding': 'dynos/privileges#gpus',
  'postgres connection limit': 'data/postgresql#connections',
  'redis out of memory': 'data/redis#memory-and-durability',
  mysql: 'data/addons',
  'persistent storage': 'data/volumes',
  'back up to s3': 'data/backups',
  'high availability': 'data/failover',
  'view logs': 'monitoring/logs',
  'e-mail alerts': 'monitoring/alerts',
  grafana: 'monitoring/metrics#prometheus',
  H10: 'trouble/symptoms#router-errors',
  peer_removed: 'trouble/symptoms',
  'ps:scale': 'dynos/running#scale-and-restart',
  certifcate: 'network/https',
  prometh: 'monitoring/metrics#prometheus',
};

test.each(Object.entries(QUESTIONS))('"%s" leads to %s within five results', (query, expected) => {
  const found = manual.find(query, 5).flatMap(({ path, anchor }) => {
    const page = path.slice('docs/'.length, -'.md'.length);
    return [page, `${page}#${anchor}`];
  });
  expect(found).toContain(expected);
});

test.each([
  ['backup usb disk', 'data/backups.md#a-disk-or-a-nas'],
  ['password protect app', 'network/who-may-visit.md#basic-auth'],
  ['move to new machine', 'hosts/hosts.md#drain-a-host'],
  ['connect to database from laptop', 'data/addons.md#use-a-database-tool'],
  ['database gui', 'data/addons.md#use-a-database-tool'],
  ['copy file into container', 'data/volumes.md#change-files'],
  ['my app returns 502', 'trouble/symptoms.md#an-app-is-down'],
  ['app not responding', 'trouble/symptoms.md#an-app-is-down'],
  ['run a script every night', 'dynos/jobs.md#'],
  ['uploaded files disappear after deploy', 'data/volumes.md#'],
  ['docker exec', 'dynos/running.md#a-shell-in-a-running-dyno'],
  ['how do I stop a container', 'dynos/running.md#scale-and-restart'],
  ['update container', 'deploys/updates.md#'],
  ['how to see logs', 'monitoring/logs.md#'],
  ['system prune', 'hosts/hosts.md#disk-space'],
  ['rollout undo', 'deploys/releases.md#roll-back-a-release'],
  ['letsencrypt:enable', 'network/https.md#automatic-certificates'],
  ['docker run -p 80:80', 'network/ports.md#publish-a-port'],
  ['mongodb', 'data/addons.md#other-servers'],
  ['node', 'deploys/languages.md#nodejs'],
])('"%s" leads first to %s', (query, expected) => {
  expect(manual.find(query, 1).map(({ path, anchor }) => `${path}#${anchor}`)).toEqual([`docs/${expected}`]);
});

test('a task does not take a query that has only one of its words', () => {
  expect(manual.find('stop notifications', 1)[0]?.path).not.toBe('docs/dynos/running.md');
});

test('the search leaves out the internals, which still open by name', () => {
  const found = manual.find('protocols between peers', 100).map(({ path }) => path);
  expect(found).not.toEqual([]);
  expect(found.filter((path) => path.startsWith('docs/internals/'))).toEqual([]);
  expect(manualPage('docs/internals/formats.md')).toContain('## Protocols between peers');
});

test.each(['', '  ', 'how do I', '(*[\\', 'zzzzqqqq', 'q'.repeat(100_000)])(
  'finds nothing for the query with index %#',
  (query) => expect(manual.find(query, 5)).toEqual([]),
);

test('each section has an anchor that no other on its page has, so that a result leads to it', () => {
  const repeated = pages.flatMap(({ path, markdown }) =>
    sectionsOf(markdown)
      .filter(({ anchor }, at, all) => all.findIndex((other) => other.anchor === anchor) !== at)
      .map(({ anchor }) => `${path}#${anchor}`),
  );
  expect(repeated).toEqual([]);
});

describe('a small page', () => {
  const markdown = [
    '# Bees\n\nThey fly.',
    '## The `hive`\n\nIt is warm. A **queen** lives\nin [each hive](#honey).\n\n```sh\n# not a heading\n```',
    `### Honey\n\n${'Some words '.repeat(30)}about nectar ${'and more '.repeat(30)}`,
    '## Winter\n\n| Month | Task |\n|---|---|\n| May | `ls *.md \\| wc` |\n',
  ].join('\n\n');
  const search = new ManualSearch();
  search.add({ path: 'docs/bees.md', title: 'Bees', summary: 'keep an apiary', markdown });

  test('gives the headings and the best passage, with its matches marked', () => {
    const [hit] = search.find('queens', 5);
    expect(hit).toMatchObject({ path: 'docs/bees.md', anchor: 'the-hive', headings: ['Bees', 'The hive'] });
    expect(textOf(hit)).toBe('A queen lives in each hive.');
    expect(hit?.excerpt.filter(({ isMatch }) => isMatch)).toEqual([{ text: 'queen', isMatch: true }]);
  });

  test('cuts a long passage around the match', () => {
    expect(textOf(search.find('nectar', 5)[0])).toMatch(/^….{40,80} nectar .{80,130}…$/);
  });

  test('is found by its line in the table of contents', () => {
    expect(search.find('apiary', 5)).toMatchObject([{ anchor: '', headings: ['Bees'] }]);
  });

  test('keeps code as it is', () => {
    expect(passagesOf(sectionsOf(markdown).at(-1)?.body ?? '')).toEqual([
      'Month · Task',
      'May · ls *.md | wc',
    ]);
  });

  test('gives a section with its subsections, below the title', () => {
    const headings = sectionsOf(excerptAt(markdown, 'the-hive') ?? '').map(({ heading }) => heading);
    expect(headings).toEqual(['Bees', 'The `hive`', 'Honey']);
    expect(excerptAt(markdown, 'not-a-heading')).toBeNull();
    expect(excerptAt(markdown, '')).toBeNull();
  });
});
