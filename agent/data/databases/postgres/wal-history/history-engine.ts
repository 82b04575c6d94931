import { mustFindApp } from '../../../../../src/api/app.ts';
import {
  PASSWORD_VAR,
  primaryDyno,
  SERVER_TYPE,
  serverUrl,
} from '../../../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import type { HistoryEngine } from '../../../../../src/interfaces/history.ts';
import type { LocalPeer } from '../../../../../src/interfaces/local-peer.ts';
import { addressHere } from '../../address-here.ts';
import { runBackup, serverVar } from '../../online-backup.ts';
import { PostgresServer } from '../postgres-server.ts';
import { replayInScratch } from './scratch-server.ts';
import { PostgresWal } from './wal-source.ts';

/** Connects through the server's internal port, which leads only to an open primary. */
export function historyEngine(localPeer: LocalPeer, internalHost: string): HistoryEngine {
  return {
    async connect(id, signal, work) {
      const app = mustFindApp(localPeer.view(), id);
      // A primary keeps its password until it hands over, and it first waits for the history.
      const current = primaryDyno(app, localPeer.peers())?.release ?? app.current;
      const password = serverVar(localPeer, { ...app, current }, PASSWORD_VAR);
      const [port] =
        [...localPeer.view().ports].find(([, each]) => each.app === id && each.type === SERVER_TYPE) ?? [];
      if (password === null || port === undefined)
        throw new PlatformError('conflict', `"${app.name}" is not a server that Kith has set up`);
      const server = new PostgresServer(serverUrl('postgresql', password, port), addressHere(internalHost));
      return server.with(signal, (client) =>
        work(
          new PostgresWal(client, (started) =>
            runBackup(localPeer, id, ['postgresql', 'base', started], signal),
          ),
        ),
      );
    },
    replay: (replay, signal) => replayInScratch(localPeer, replay, signal),
  };
}
