// @module-tag postgresql
// @module-tag python
// @module-tag restic
import { playRoundTrips } from '../round-trips/roads.ts';

playRoundTrips(Number(process.env['SEED'] ?? 1));
