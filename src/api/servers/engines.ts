import type { Engine } from '../../ledger/volumes/roles-types.ts';

type EngineNames = {
  readonly title: string;
  readonly provider: string;
  /** The prefix of its CLI commands. */
  readonly topic: string;
};

export const ENGINE_NAMES: Readonly<Record<Engine, EngineNames>> = {
  postgresql: { title: 'PostgreSQL', provider: 'kith-postgresql', topic: 'pg' },
  redis: { title: 'Redis', provider: 'kith-redis', topic: 'redis' },
};
