// @module-tag python
// @module-tag zstd
import { testVersion, VERSIONS } from '../version-story.ts';
import { USERS_HOST } from './journey.ts';

testVersion(Math.max(...VERSIONS), USERS_HOST);
