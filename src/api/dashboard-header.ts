/** Marks the dashboard's requests, because a page cannot set `User-Agent`. */
export const DASHBOARD_HEADER = 'kith-dashboard';
