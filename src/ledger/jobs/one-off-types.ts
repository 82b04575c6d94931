import { RELEASE_TYPE } from '../releases/release-status.ts';
import { JOB_TYPE } from './job-types.ts';

/** The process types of `kith run`, release commands and scheduled jobs. */
export const ONE_OFF_TYPES: readonly string[] = ['run', RELEASE_TYPE, JOB_TYPE];
