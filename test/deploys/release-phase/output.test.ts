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
    const localPeer = { self: mesh.self, view: () => view, when: new Changes().when };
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
