import { expect, test } from 'vitest';
import { newRequestId } from '../../../agent/network/router/clients/request-id.ts';

test('makes distinct version 4 UUIDs across batches', () => {
  const ids = new Set(Array.from({ length: 300 }, newRequestId));
  expect(ids.size).toBe(300);
  for (const id of ids)
    expect(id).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});
