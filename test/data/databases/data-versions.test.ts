import { expect, test } from 'vitest';
import { versionObstacle, versionOfProgram } from '../../../src/data/databases/data-versions.ts';

test('PostgreSQL reads only the data of its own major version', () => {
  expect(versionObstacle('postgresql', 15, [14, 17])).toBe(
    'has PostgreSQL 14 and 17, while the data needs 15',
  );
  expect(versionObstacle('postgresql', 15, [15, 17])).toBeNull();
});

test.each([
  ['Redis server v=7.0.15 sha=0', [10]],
  ['Redis server v=8.0.2 sha=0', [10, 11, 12]],
  ['Valkey server v=8.1.1 sha=0', [10, 11]],
  ['Valkey server v=9.0.0 sha=0', [10, 11, 80]],
])('%s reads the file versions %j', (answer, versions) => {
  const installed = [versionOfProgram('redis', answer) ?? 0];
  expect([10, 11, 12, 80].filter((data) => versionObstacle('redis', data, installed) === null)).toEqual(
    versions,
  );
});

test('accepts an unknown version', () => {
  expect(versionOfProgram('redis', 'Redis server v=12.0.0')).toBeNull();
  expect(versionObstacle('redis', 14, [])).toBeNull();
  expect(versionObstacle('postgresql', null, [17])).toBeNull();
});

test('MariaDB reads the data of its own series and of older ones', () => {
  const installed = [versionOfProgram('mysql', '/usr/sbin/mariadbd  Ver 10.11.6-MariaDB for debian') ?? 0];
  expect([1006, 1011].map((data) => versionObstacle('mysql', data, installed))).toEqual([null, null]);
  expect(versionObstacle('mysql', 1108, installed)).toBe(
    'has MariaDB 10.11, while the data needs 11.8 or newer',
  );
});
