import type { OutputLine } from '../../../../../src/data/databases/postgres-log/log-reader.ts';
import { LOG_MARK } from '../../../../../src/data/databases/postgres-log/log-settings.ts';
import type { DynoLife } from '../../../../../src/dynos/life/types.ts';
import type { AddonId, AppId, DynoId } from '../../../../../src/ids.ts';
import type { Addons } from '../../../../../src/interfaces/addons.ts';
import type { Endings } from '../../../../../src/interfaces/endings.ts';
import type { LocalPeer } from '../../../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../../../src/interfaces/logs.ts';
import { findAddonById } from '../../../../../src/ledger/addons/attachments.ts';
import { writerOf } from '../../../../../src/ledger/volumes/holders.ts';
import { isKithServer, runsServerScript, serverVolume } from '../../../../../src/lib/databases/servers.ts';
import type { Chores } from '../../../../lib/chores/chores.ts';
import { addressHere } from '../../address-here.ts';
import { PostgresServer } from '../postgres-server.ts';
import { ServerLog, type Owner } from './server-log.ts';
import { setLogging } from './set-logging.ts';
import { hasOutdatedLogins } from '../../../../../src/ledger/volumes/recovery.ts';

const PROVIDER = 'kith-postgresql';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'self'>;
  readonly addons: Pick<Addons, 'serverApp' | 'connections'> & { serverUrl(service: string): URL | null };
  readonly logs: Pick<Logs, 'append'>;
  readonly endings: Pick<Endings, 'note'>;
  readonly chores: Chores;
  readonly closing: AbortSignal;
  readonly internalHost: string;
  readonly lives: () => ReadonlyMap<DynoId, DynoLife>;
};

/** Sets up the log of the PostgreSQL server on this host, and screens its output. */
export class ServerLogs {
  readonly #parts: Parts;
  readonly #logs = new Map<DynoId, ServerLog>();
  readonly #wake: () => void;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { chores, localPeer, addons, lives, internalHost } = parts;
    const { wake } = chores.keepEach({
      name: "set up PostgreSQL's log",
      watch: () => [lives(), localPeer.view()],
      due: () =>
        lives()
          .values()
          .filter((life) => this.#needsSettings(life)),
      workOf: ({ slot }) => `set up the log of ${slot.app}`,
      inputsOf: ({ dyno }) => [dyno],
      cancels: true,
      run: (_, signal) =>
        new PostgresServer(addons.serverUrl(PROVIDER)?.href ?? '', addressHere(internalHost)).with(
          signal,
          setLogging,
        ),
    });
    this.#wake = wake;
  }

  /** @returns the text for the server's own log, if any */
  read(app: AppId, line: OutputLine & { readonly dyno: DynoId }): string | null {
    const known = this.#logs.get(line.dyno);
    if (known !== undefined) return known.read(line);
    // The settings are part of the data, so a restored or former server may have them too.
    if (!line.text.includes(LOG_MARK) && this.#isServer(app) === false) return line.text;
    for (const dyno of this.#logs.keys()) if (!this.#parts.lives().has(dyno)) this.#logs.delete(dyno);
    const log = new ServerLog({ ...this.#parts, ownerOf: (addon) => this.#ownerOf(app, addon) });
    this.#logs.set(line.dyno, log);
    this.#wake();
    return log.read(line);
  }

  /** Null while this host lacks the key of the provider's settings. */
  #isServer(app: AppId): boolean | null {
    try {
      return this.#parts.addons.serverApp(PROVIDER) === app;
    } catch {
      return null;
    }
  }

  #needsSettings({ slot, state }: DynoLife): boolean {
    if (state.tag !== 'up' || !runsServerScript(slot)) return false;
    const { localPeer } = this.#parts;
    const app = localPeer.view().apps.get(slot.app);
    const volume =
      app !== undefined && isKithServer(app) && !hasOutdatedLogins(app) ? serverVolume(app) : null;
    return volume !== null && writerOf(volume) === localPeer.self && this.#isServer(slot.app) === true;
  }

  /** Any app can print what a server prints, so only the provider's own server is believed. */
  #ownerOf(server: AppId, id: AddonId): Owner | null {
    const { localPeer, addons, closing } = this.#parts;
    if (closing.aborted || this.#isServer(server) !== true) return null;
    const view = localPeer.view();
    const addon = findAddonById(view, id);
    if (addon?.service !== PROVIDER || view.apps.get(addon.app)?.destroyed) return null;
    return {
      app: addon.app,
      label: `[${addon.name}] `,
      connections: () => addons.connections(addon, closing),
    };
  }
}
