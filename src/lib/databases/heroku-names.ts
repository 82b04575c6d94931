/* The names of Heroku's databases and of its MySQL add-ons mean Kith's, unless a registered provider has that name. */
import { ENGINES, serverKind, type DatabaseEngine } from './engines.ts';

type Names = { readonly services: readonly string[]; readonly plans: Readonly<Record<string, RegExp>> };

const SMALL_PLAN = /^(?:essential-\d+|mini|basic|hobby-dev|hobby-basic)$/;
const LARGE_PLAN = /^(?:standard|premium|private|shield)(?:-x?l)?-\d+$/;

const NAMES: Readonly<Record<DatabaseEngine, Names>> = {
  postgresql: { services: ['heroku-postgresql'], plans: { basic: SMALL_PLAN, unlimited: LARGE_PLAN } },
  redis: {
    services: ['heroku-redis'],
    plans: { mini: new RegExp(`${SMALL_PLAN.source}|${LARGE_PLAN.source}`) },
  },
  mysql: {
    services: ['mysql', 'mariadb', 'kith-mariadb', 'jawsdb', 'jawsdb-maria', 'cleardb'],
    plans: {
      mini: /^(?:kitefin|ignite)$/,
      basic: /^(?:leopard|blacktip|punch|drift|scream)$/,
      unlimited: /^(?:whitetip|thresher|mako|tiger|hammerhead)(?:-?[a-z\d]+)?$/,
    },
  },
};
const SERVICES: ReadonlyMap<string, string> = new Map(
  Object.values(ENGINES).flatMap(({ engine, provider }) =>
    NAMES[engine].services.map((name) => [name, provider] as const),
  ),
);

/** Other names stay as they are. */
export function serviceForHeroku(name: string): string {
  return SERVICES.get(name) ?? name;
}

/** The plan of one of Kith's services that stands for a plan of Heroku. Null if there is none. */
export function planForHeroku(service: string, plan: string): string | null {
  const kind = serverKind(service);
  const plans = kind === null ? [] : Object.entries(NAMES[kind.engine].plans);
  return plans.find(([, pattern]) => pattern.test(plan))?.[0] ?? null;
}
