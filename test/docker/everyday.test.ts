// @module-tag chromium
// @module-tag docker
// @module-tag restic
/* On the oldest set-up that Kith supports: Debian 12's Engine with overlay2, the stack `heroku-24`, and agents as root. */
import { afterAll } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { useJourney, WITH_DOCKER } from '../cluster/journeys/journey.ts';
import { testEverydayLife } from './everyday-story.ts';

const cluster = useJourney(3, WITH_DOCKER);

afterAll(async () => {
  cluster.killAll();
  for (const { dir } of cluster.peers) await removeFromEngine(dir);
});

testEverydayLife(cluster);
