/* A newcomer's first hour. It needs no rights, no registry, and only the programs that the README asks for. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must } from '../../../scripts/lib/kith.ts';
import { answers, formationMet } from '../apps.ts';
import { Repo } from '../repo.ts';
import { useJourney } from './journey.ts';

const PAGE = 'Hello from the blog';

const cluster = useJourney(3);
const ash = cluster.peer('ash');

test('every host serves an app as soon as its push has ended', async () => {
  const repo = await Repo.create(join(cluster.dir, 'blog'), { 'index.html': PAGE });
  await ash.kith(['apps:create', 'blog', '--no-remote']);
  expect(must(await repo.push(ash, 'blog')).stderr).toContain('Verifying deploy... done.');
  for (const peer of cluster.peers)
    expect(await peer.request('blog'), peer.name).toEqual({ status: 200, body: PAGE });
});

test('the app moves when its host dies', async () => {
  const [dyno] = await formationMet(ash, 'blog', 1);
  const lost = cluster.peers.find(({ id }) => id === dyno?.peer.id);
  assert(lost !== undefined);
  lost.kill();
  for (const peer of cluster.peers.filter((each) => each !== lost)) {
    await formationMet(peer, 'blog', 1, ([web]) => web?.peer.id !== lost.id);
    expect(await answers(peer, 'blog', /Hello/)).toBe(PAGE);
  }
});
