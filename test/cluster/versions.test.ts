// @module-tag python
// @module-tag zstd
import { describe } from 'vitest';
import { testVersion, VERSIONS } from './version-story.ts';

// `journeys/previous-version.test.ts` has the newest.
describe.each(VERSIONS.slice(0, -1))('version %i', (version) => testVersion(version));
