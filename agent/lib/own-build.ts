import { join } from 'node:path';
import { buildOf } from '../../outside/build.ts';

/** What this agent announces and upgrades compare. Apart from version.ts, because a checkout has to ask git. */
export const BUILD: string = buildOf(join(import.meta.dirname, '..', '..'));
