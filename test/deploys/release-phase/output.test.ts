import { Readable } from 'node:stream';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { Changes } from '../../../agent/lib/waiting/changes.ts';
import { openReleases, type ReleasesParts } from '../../../agent/deploys/release-phase/releases.ts';
import type { AppId, ReleaseId } from '../../../src/ids.ts';
import { startPair } from '../../hosts/mesh/peers.ts';

test('asks again for the output of a command that its peer has not started yet', async () => {
  await using pair = await startPair();
  const release = { status: 'pending', attempts: [{ id: 'first', peer: pair.high.self }] };
  const view = { apps: new Map([['app', { releases: new Map([['v2', release]]) }]]) };
  const output = vi.fn<() => Readable | null>(() => Readable.from(['migrated\n'])).mockReturnValueOnce(null);
  const [pusher] = [pair.low, pair.high].map((mesh) => {
    const localPeer = {
      self: mesh.self,
      view: () => view,
      peers: () => [{ peer: pair.high.self, verdict: 'alive' }],
      when: new Changes().when,
    };
    return openReleases({
      mesh,
      localPeer,
      runner: { output },
      log: pino({ level: 'silent' }),
    } as unknown as ReleasesParts);
  });
  let text = '';
  for await (const chunk of pusher!.output('app' as AppId, 'v2' as ReleaseId, AbortSignal.timeout(60_000))) {
    text += Buffer.from(chunk).toString();
    release.status = 'succeeded';
  }
  expect(text).toBe('migrated\n');
});

test('names the host that has the output, if it is away', async () => {
  const release = { status: 'failed', attempts: [{ peer: 'other' }], settled: { output: 'blob' } };
  const view = { apps: new Map([['app', { releases: new Map([['v2', release]]) }]]) };
  const releases = openReleases({
    mesh: { serve: () => {}, nameOf: () => 'ash' },
    localPeer: { self: 'me', view: () => view, peers: () => [] },
    blobs: { fetch: () => Promise.reject(new Error('No holder')) },
    holders: () => [],
    log: pino({ level: 'silent' }),
  } as unknown as ReleasesParts);
  const output = releases.output('app' as AppId, 'v2' as ReleaseId, AbortSignal.timeout(60_000));
  expect((await Array.fromAsync(output)).join('')).toContain('"ash", which is not reachable');
});
