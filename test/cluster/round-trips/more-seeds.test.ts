// @module-tag postgresql
// @module-tag python
// @module-tag restic
import { describe } from 'vitest';
import { playRoundTrips } from './roads.ts';

// To repeat one, run `SEED=3 npm test -- journeys/round-trips`.
describe.each([2, 3, 4, 5])('seed %i', playRoundTrips);
