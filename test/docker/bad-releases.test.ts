// @module-tag docker
import { afterAll } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { testBadReleases } from '../cluster/bad-release-story.ts';
import { useJourney, WITH_DOCKER } from '../cluster/journeys/journey.ts';

const cluster = useJourney(3, WITH_DOCKER);

afterAll(async () => {
  cluster.killAll();
  for (const { dir } of cluster.peers) await removeFromEngine(dir);
});

testBadReleases(cluster, (peer) => peer.killWithContainers());
