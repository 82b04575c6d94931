// @module-tag docker
import { afterAll } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { testDeadAgents } from '../cluster/dead-agent-story.ts';
import { useJourney, WITH_DOCKER } from '../cluster/journeys/journey.ts';

const cluster = useJourney(2, WITH_DOCKER);

afterAll(async () => {
  cluster.killAll();
  for (const name of ['ash', 'birch', 'cedar', 'elm']) await removeFromEngine(`${cluster.dir}/${name}`);
});

testDeadAgents(cluster, (peer) => peer.killWithContainers());
