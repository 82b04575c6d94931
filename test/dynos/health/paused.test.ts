import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { Prober } from '../../../agent/dynos/health/prober.ts';
import type { DynoEffect, DynoLife } from '../../../src/dynos/life/types.ts';

test.each([
  [100, 'failed'],
  [50_000, 'unknown'],
])('a check that fails during a pause of %d ms counts as %s', async (pauseMs, tag) => {
  let pausedMs = 0;
  await using server = createServer((_request, response) => {
    pausedMs += pauseMs;
    response.writeHead(503).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const prober = new Prober({
    runtime: { exec: () => expect.unreachable(), pausedMs: () => pausedMs },
    closing: new AbortController().signal,
    speaksHttp2: () => false,
    environment: () => ({}),
  });
  const life = { address: { host: '127.0.0.1', port: (server.address() as AddressInfo).port } } as DynoLife;
  const check = { probe: { tag: 'http', path: '/', content: '', headers: [] }, timeoutMs: 60_000 };
  expect(await prober.probe(life, { check } as unknown as DynoEffect & { tag: 'probe' })).toMatchObject({
    tag,
  });
});
