import { replicates, serverKind } from '../../src/lib/databases/engines.ts';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PROVIDER_VAR, serverVolume } from '../../src/lib/databases/servers.ts';
import { REPLICATION_TYPE, SERVER_COMMAND } from '../../src/lib/databases/takes-orders.ts';
import type { DynoLife } from '../../src/dynos/life/types.ts';
import type { DynoId, ProcessType } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { ReplicaDriver, ReplicaDyno } from '../../src/interfaces/replicas.ts';
import { SECRET_KEY, type Engine } from '../../src/ledger/volumes/roles-types.ts';
import { seatAt } from '../../src/ledger/volumes/roles.ts';
import type { Sealed } from '../../src/ledger/values.ts';
import type { Replicated } from '../../src/peer/roles-world.ts';
import { lifeEnvironment } from '../peer/environment.ts';
import { AgentReplicas } from '../data/replicas/replicas.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';
import { postgresReplica } from '../data/databases/postgres/replica/driver.ts';
import { savingKeptData } from '../data/databases/kept-data.ts';
import { redisReplica } from '../data/databases/redis/replica/driver.ts';
import { keyIdOf } from '../../src/ledger/key-id.ts';

const DRIVERS: Readonly<Record<Engine, (dyno: ReplicaDyno, folder: string) => ReplicaDriver>> = {
  postgresql: postgresReplica,
  redis: redisReplica,
};

/** Connects the roles of volumes to the peer's state and to the servers in its dynos. */
export function openReplicas(agent: AgentContext & HostServices, localPeer: LocalPeer): AgentReplicas {
  const { loop, log } = agent;
  return new AgentReplicas({
    ...agent,
    localPeer,
    state: () => loop.state,
    report: (dyno, fact) => loop.dispatch({ tag: 'dyno', dyno, event: { tag: 'replica', fact } }),
    hasCopy: (volume, copy) => existsSync(join(agent.dir.path, 'volumes', `${volume}.${copy}`)),
    openDriver: (found, dyno) => openDriver(agent, found, dyno),
    openObserver: (life) => openObserver(agent, life),
    reportTrouble: (dyno, trouble) =>
      loop.dispatch({ tag: 'dyno', dyno, event: { tag: 'trouble', trouble } }),
    log: log.child({ component: 'replicas' }),
  });
}

function openDriver(
  { loop, runtime, keys, view, dir, log }: AgentContext & HostServices,
  { app, volume: { id, place, replication, roles } }: Replicated,
  dyno: DynoId,
): ReplicaDriver | null {
  const life = loop.state.dynos.get(dyno);
  if (life?.address == null || replication === undefined) return null;
  const seat = roles && seatAt(roles, loop.state.self);
  // Before the first roles, only the primary has a dyno.
  const folder = join(dir.path, 'volumes', `${id}.${(seat ?? place).copy}`);
  // Every step of a driver asks for the secret.
  const opened = new WeakMap<Sealed, string>();
  const open = (sealed: Sealed): string => {
    const secret = opened.get(sealed) ?? keys.open(app.id, SECRET_KEY, sealed);
    opened.set(sealed, secret);
    return secret;
  };
  // A new secret may arrive before its data key.
  const secrets = (): readonly string[] => {
    const { secret, formerSecrets = [] } =
      view().apps.get(app.id)?.volumes.get(id)?.replication ?? replication;
    return [secret, ...formerSecrets]
      .filter((each) => opened.has(each) || keys.has(keyIdOf(each) ?? ''))
      .map(open);
  };
  const driver = DRIVERS[replication.engine](
    {
      address: () => loop.state.dynos.get(dyno)?.address ?? null,
      // The port opens after the first roles, and a split can renumber it.
      get upstream() {
        const port = view()
          .apps.get(app.id)
          ?.ports.get(REPLICATION_TYPE as ProcessType);
        if (port === undefined) throw new Error('The internal port for replication is not open yet');
        return { host: runtime.internalHost, port: port.number };
      },
      env: lifeEnvironment(life, view(), keys),
      get secret() {
        return secrets()[0] ?? open(replication.secret);
      },
      get formerSecrets() {
        return secrets().slice(1);
      },
      exec: (spec) => runtime.exec(dyno, spec),
    },
    folder,
  );
  return savingKeptData(driver, folder, log);
}

function openObserver(
  { loop, runtime, keys, view, dir, log }: AgentContext & HostServices,
  life: DynoLife,
): ReplicaDriver | null {
  const { dyno, slot } = life;
  const app = view().apps.get(slot.app);
  const volume = app?.config.has(PROVIDER_VAR) === true ? serverVolume(app) : null;
  if (volume === null || volume.roles !== undefined) return null;
  const env = lifeEnvironment(life, view(), keys);
  const engine = serverKind(env[PROVIDER_VAR] ?? null)?.engine;
  if (engine === undefined || !replicates(engine)) return null;
  // PostgreSQL's driver talks to a script that older servers lack.
  if (engine === 'postgresql' && slot.command !== SERVER_COMMAND) return null;
  const folder = join(dir.path, 'volumes', `${volume.id}.${volume.place.copy}`);
  const driver = DRIVERS[engine](
    {
      address: () => loop.state.dynos.get(dyno)?.address ?? null,
      get upstream(): never {
        throw new Error('A server without roles has no primary to follow');
      },
      env,
      secret: '',
      exec: (spec) => runtime.exec(dyno, spec),
    },
    folder,
  );
  return savingKeptData(driver, folder, log);
}
