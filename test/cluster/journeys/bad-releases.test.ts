// @module-tag python
import { testBadReleases } from '../bad-release-story.ts';
import { useJourney } from './journey.ts';

testBadReleases(useJourney(3), (peer) => peer.kill());
