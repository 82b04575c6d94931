import { DATABASE_PLANS } from '../../../../src/data/databases/postgres-plans.ts';
import { OWN_DUMP, type BuiltInProvider } from '../../../../src/interfaces/addon-provider.ts';
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import type { MysqlDatabases } from './mysql-databases.ts';

const { provider: id, configVar } = ENGINES.mysql;

/** The provider `kith-mysql`. Most clusters never use it, so its code is loaded at the first call. */
export function mysqlProvider(...parts: ConstructorParameters<typeof MysqlDatabases>): BuiltInProvider {
  const load = async (): Promise<MysqlDatabases> =>
    new (await import('./mysql-databases.ts')).MysqlDatabases(...parts);
  return {
    service: {
      id,
      name: 'Kith MySQL',
      prefix: 'DATABASE',
      configVars: [configVar],
      plans: DATABASE_PLANS,
      isBuiltIn: true,
    },
    settingHints: { server: `set by \`kith providers:run ${id}\`` },
    provision: async (...args) => (await load()).provision(...args),
    revive: async (...args) => (await load()).revive(...args),
    changePlan: async (...args) => (await load()).changePlan(...args),
    deprovision: async (...args) => (await load()).deprovision(...args),
    rotate: async (...args) => (await load()).rotate(...args),
    endOthers: async (...args) => (await load()).endOthers(...args),
    lockOut: async (...args) => (await load()).lockOut(...args),
    bytes: async (...args) => (await load()).bytes(...args),
    dump: async (...args) => (await load()).dump(...args),
    count: async (...args) => (await load()).count(...args),
    restore: async (...args) => (await load()).restore(...args),
    lastDump: async (...args) => (await load()).lastDump(...args),
    refill: async ({ config }, dump, signal) =>
      void (await (await load()).restore(config, dump, signal, OWN_DUMP)),
  };
}
