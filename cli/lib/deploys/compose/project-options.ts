import type { ProjectSource } from '../../../../src/api/projects/project.ts';
import type { UpOptions } from './apply/change.ts';
import type { PlanOptions } from './plan/plan-project.ts';
import type { ConsentOptions } from './consent.ts';
import type { ProjectChoice } from './file/project.ts';

export type ProjectOptions = ProjectChoice &
  UpOptions &
  Pick<ConsentOptions, 'allow' | 'replacesMissing'> &
  Pick<PlanOptions, 'services' | 'profiles'> & {
    readonly replicates?: boolean;
    /** Kept files to use instead of local ones. */
    readonly source?: ProjectSource;
    /** The revision that must still be the latest. */
    readonly base?: string | null | undefined;
    /** Missing variables keep their values, and erasing a secret needs the remote user's yes. */
    readonly guardsSecrets?: boolean;
  };
