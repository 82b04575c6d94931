import type { AddonPlan } from '../../interfaces/addon-provider.ts';

/** PostgreSQL's value for a role without a connection limit. */
export const NO_LIMIT = -1;

export const POSTGRES_PLANS = [
  { name: 'mini', connections: 20 },
  { name: 'basic', connections: 100 },
  { name: 'unlimited', connections: NO_LIMIT },
] as const;

/** MySQL has the same plans. */
export const DATABASE_PLANS: readonly AddonPlan[] = POSTGRES_PLANS.map(({ name, connections }) => ({
  name,
  humanName: name.charAt(0).toUpperCase() + name.slice(1),
  description:
    connections < 0 ? 'As many connections as the server allows one add-on' : `${connections} connections`,
  cents: 0,
}));

export type ConnectionBudget = {
  /** The connections that the server gives to roles other than superusers. */
  readonly room: number;
  /** The limit of each add-on. */
  readonly limits: readonly number[];
  readonly server: 'current' | 'older-scripts' | 'own';
};

const MORE_ROOM = {
  current: 'give the server a larger dyno: kith providers:run kith-postgresql --size SIZE',
  'older-scripts': 'update the server: kith providers:run kith-postgresql',
  own: "raise the server's max_connections",
} as const;

export function connectionsOf(plan: string): number {
  return (POSTGRES_PLANS.find(({ name }) => name === plan) ?? POSTGRES_PLANS[0]).connections;
}

/** Null if all add-ons can use their whole plans at once. Few apps do, so a shortage refuses nothing. */
export function shortageWarning({ room, limits, server }: ConnectionBudget): string | null {
  const promised = limits.reduce((sum, limit) => sum + (limit === NO_LIMIT ? room : limit), 0);
  if (promised <= room) return null;
  return `This brought the plans on the server to ${promised} connections, with room for ${room} at once. If the apps need more, an admin can ${MORE_ROOM[server]}`;
}
