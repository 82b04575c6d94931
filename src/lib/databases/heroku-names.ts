/* Heroku's names for its databases mean Kith's, unless a registered provider has that name. */

const SERVICES: ReadonlyMap<string, string> = new Map([
  ['heroku-postgresql', 'kith-postgresql'],
  ['heroku-redis', 'kith-redis'],
]);
const SMALL_PLAN = /^(?:essential-\d+|mini|basic|hobby-dev|hobby-basic)$/;
const LARGE_PLAN = /^(?:standard|premium|private|shield)(?:-x?l)?-\d+$/;

/** Other names stay as they are. */
export function serviceForHeroku(name: string): string {
  return SERVICES.get(name) ?? name;
}

/** The plan of one of Kith's services that stands for a plan of Heroku. Null if there is none. */
export function planForHeroku(service: string, plan: string): string | null {
  if (!SMALL_PLAN.test(plan) && !LARGE_PLAN.test(plan)) return null;
  if (service === 'kith-postgresql') return SMALL_PLAN.test(plan) ? 'basic' : 'unlimited';
  return service === 'kith-redis' ? 'mini' : null;
}
