import { expect, test } from 'vitest';
import { RingFile } from '../../../agent/monitoring/logs/ring-file.ts';
import type { LogLine } from '../../../src/monitoring/logs/line.ts';

test("a flood of router lines may wait for the disk, but not with a dyno's line among them", () => {
  const file = new RingFile('unused');
  const request = { source: 'heroku', process: 'router' } as LogLine;
  file.add(request);
  expect(file.hasRouterFlood).toBe(false);
  for (let count = 0; count < 1_000; count += 1) file.add(request);
  expect(file.hasRouterFlood).toBe(true);
  file.add({ source: 'app', process: 'web.1' });
  expect(file.hasRouterFlood).toBe(false);
});
