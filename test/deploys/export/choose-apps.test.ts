import { expect, test } from 'vitest';
import { isWholeProgram, neededApps, type Needs } from '../../../cli/lib/deploys/export/choose-apps.ts';

const app = (name: string, isWeb = false) => ({ id: name, name, hosts: [name], isWeb });
const GROUP = [app('db'), app('postgres'), app('redis'), app('wordpress', true)];
const needed = (needs: Partial<Needs>) =>
  neededApps({ texts: [], dependencies: [], lenders: [], ...needs }, GROUP).map(({ name }) => name);

test.each([
  ['WORDPRESS_DB_HOST', 'db', ['db']],
  ['DB_SERVERS', 'DB:3306, redis', ['db', 'redis']],
  ['DATABASE_URL', 'postgres://app:pw@db/wordpress', ['db']],
  ['BROKER', 'redis://redis/0', ['redis']],
  ['DSN', 'host=postgres dbname=wordpress', ['postgres']],
  ['', 'fastcgi_pass wordpress:9000;', ['wordpress']],
  ['', '{ "host": "db" }', ['db']],
  ['MARIADB_DATABASE', 'wordpress', []],
  ['DB_HOST', 'db.example.com', []],
  ['', 'serve --data /var/lib/redis --user postgres', []],
])('finds the hosts in %s=%s', (key, text, names) => {
  expect(needed({ texts: [[key, text]] })).toEqual(names);
});

test('follows depends_on and a shared network', () => {
  const dependencies = [{ service: 'db', condition: 'service_started', isRequired: true }] as const;
  expect(needed({ dependencies, lenders: ['redis'] })).toEqual(['db', 'redis']);
});

test('takes a whole group only for its one web app', () => {
  expect(isWholeProgram(app('wordpress', true), GROUP)).toBe(true);
  expect(isWholeProgram(app('db'), GROUP)).toBe(false);
  expect(isWholeProgram(app('wordpress', true), [...GROUP, app('other-client', true)])).toBe(false);
});
