import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { urlToOpen } from '../../src/lib/names/app-urls.ts';

/** Leaves out a default port. */
export const appUrl = (app: AppOverview): string => new URL(urlToOpen(app)).href;

export const hasPages = (app: AppOverview): boolean => hasWeb(app) || app.direct_url !== undefined;

/** Database servers and workers have a URL too, but nothing answers there. */
export const hasWeb = ({ formation }: AppOverview): boolean => formation.some(({ type }) => type === 'web');
