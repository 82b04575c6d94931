import { expect, test } from 'vitest';
import { NO_LIMIT, shortageWarning } from '../../../src/data/databases/postgres-plans.ts';

test('an add-on without a limit fits only if it is alone', () => {
  expect(shortageWarning({ room: 97, limits: [NO_LIMIT], server: 'own' })).toBeNull();
  expect(shortageWarning({ room: 97, limits: [NO_LIMIT, 20], server: 'own' })).toMatch(
    /117 connections.*max_connections/,
  );
});

test('suggests an update for a server with older scripts', () => {
  expect(shortageWarning({ room: 61, limits: [100], server: 'older-scripts' })).toMatch(
    /room for 61.*update/,
  );
});
