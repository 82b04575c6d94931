// @module-tag bubblewrap
// @module-tag postgresql
// @module-tag python
import { testDeadAgents } from '../dead-agent-story.ts';
import { useJourney } from './journey.ts';

testDeadAgents(useJourney(2), (peer) => peer.kill());
