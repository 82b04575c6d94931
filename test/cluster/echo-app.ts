import { join } from 'node:path';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { must } from '../../scripts/lib/kith.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';

/**
 * Creates an app from `test/fixtures/echo`, with its repository in `dir`. It runs on the host's Node, so the test needs
 * the tag `nodejs`. The Node.js buildpack would add over 100 MB for every peer and dyno to copy.
 */
export async function pushEcho(peer: Peer, app: string, dir: string): Promise<Repo> {
  const repo = await Repo.create(dir, {}, join(ROOT, 'test', 'fixtures', 'echo'));
  await peer.kith(['apps:create', app, '--no-remote', '--buildpack', 'procfile']);
  must(await repo.push(peer, app));
  return repo;
}
