import { once } from 'node:events';
import { Readable } from 'node:stream';
import {
  FILES_HINT,
  mustHaveEngine,
  mustKnowDatabase,
  pairDatabases,
  passwordWarning,
} from '../../../../src/data/databases/images/plan-sql-restore.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type {
  OpenedCopy,
  ServerCopy,
  SqlOutcome,
  SqlRestore,
} from '../../../../src/interfaces/image-servers.ts';
import type { StreamReply } from '../../../lib/peer-service/serve.ts';
import { ImageDyno, type Survey } from './image-dyno.ts';
import { type ImageParts, type ImageRequest, type LoadRequest, WORK_MS } from './image-service.ts';
import { loadDatabase } from './load-database.ts';

/** Each has an unpacked copy on the disk, and a server in memory. */
const DOWNLOADS_MAX = 2;
/** A paused download would otherwise keep both. */
const PAUSE_MS_MAX = 10 * 60_000;
const NOT_LOADED: SqlOutcome = { isLoaded: false, warnings: [] };

/** Loads and dumps on this host. A load goes on if its client leaves. */
export class ImageHost {
  readonly #parts: ImageParts;
  readonly #loading = new Set<string>();
  #downloads = 0;

  constructor(parts: ImageParts) {
    this.#parts = parts;
  }

  async answer(asked: ImageRequest): Promise<StreamReply<SqlOutcome | null>> {
    if (asked.do === 'dump') return { reply: null, out: await this.dump(asked.copy, asked.database) };
    const dyno = new ImageDyno(this.#parts.localPeer, asked.server, this.#deadline());
    const key = `${dyno.app.id} ${dyno.server.type}`;
    if (this.#loading.has(key))
      throw new PlatformError('conflict', `Another restore into "${dyno.app.name}" is still running`, {
        hint: 'Try again when it has ended',
      });
    this.#loading.add(key);
    try {
      return { reply: await (asked.do === 'load' ? this.#load(dyno, asked) : this.#restore(dyno, asked)) };
    } finally {
      this.#loading.delete(key);
    }
  }

  /** Waits for the first byte, so that an earlier failure keeps its cause. */
  async dump(copy: ServerCopy, database: string | null): Promise<Readable> {
    if (this.#downloads === DOWNLOADS_MAX)
      throw new PlatformError('rate_limit', `The host is already sending ${DOWNLOADS_MAX} backups as SQL`, {
        hint: 'Wait until one has ended',
      });
    const [copies, signal] = [this.#parts.copies, this.#deadline()];
    async function* sql(): AsyncGenerator<Uint8Array> {
      await using opened = await (await copies()).open(copy, null, signal);
      if (opened === null) throw noDatabase();
      for await (const chunk of opened.dump(database)) {
        using _ = setTimeout(() => out.destroy(new Error('The download has stalled')), PAUSE_MS_MAX);
        yield chunk;
      }
    }
    // The reader sees a later error.
    const out: Readable = Readable.from(sql(), { objectMode: false }).on('error', () => undefined);
    this.#downloads += 1;
    out.once('close', () => (this.#downloads -= 1));
    await once(out, 'readable');
    return out;
  }

  async #load(dyno: ImageDyno, asked: LoadRequest): Promise<SqlOutcome> {
    const [survey, copies] = [await dyno.survey(), await this.#parts.copies()];
    const [only] = survey.databases.length === 1 ? survey.databases : [];
    const database = asked.database ?? dyno.server.login.database ?? only;
    if (database === undefined)
      throw new PlatformError('invalid_params', `The config vars of "${dyno.app.name}" name no database`, {
        hint: 'Set MARIADB_DATABASE or MYSQL_DATABASE to its name',
      });
    const read = (): AsyncIterable<Uint8Array> => copies.read(asked.dump);
    const load = { ...asked, dyno, survey, database, read, isSelection: false };
    return { isLoaded: true, warnings: await loadDatabase(this.#parts, load) };
  }

  async #restore(dyno: ImageDyno, restore: SqlRestore): Promise<SqlOutcome> {
    const { app, server, signal } = dyno;
    const { triesLogin, tables } = restore;
    const running = (): Promise<Survey> => dyno.survey().catch(withFilesHint);
    // Refuses before the backup is fetched.
    if (!triesLogin) await running();
    await using cleanUp = new AsyncDisposableStack();
    let opened: OpenedCopy | null;
    let found: Awaited<ReturnType<OpenedCopy['inspect']>>;
    try {
      const copies = await this.#parts.copies();
      opened = cleanUp.use(await copies.open(restore.copy, { app: app.id, type: server.type }, signal));
      if (opened === null && tables.length > 0) throw noDatabase();
      if (opened === null) return NOT_LOADED;
      mustHaveEngine(app, server, opened.engine);
      found = await opened.inspect(server.login);
    } catch (error) {
      if (!(error instanceof PlatformError)) throw error;
      if (!['precondition_failed', 'no_capacity'].includes(error.code)) throw error;
      // The way back from an upgrade that left the server down.
      if (triesLogin && !dyno.isWanted) return { isLoaded: false, warnings: [passwordWarning(app)] };
      return withFilesHint(error);
    }
    if (triesLogin && found.acceptsLogin) return NOT_LOADED;
    if (tables.length > 0) mustKnowDatabase(found.databases, restore.database ?? server.login.database);
    const survey = await running();
    const pairs = pairDatabases({
      copied: found.databases,
      copiedMain: restore.database,
      present: survey.databases,
      main: server.login.database,
    }).slice(0, tables.length > 0 ? 1 : undefined);
    const warnings = await this.#loadAll(dyno, survey, restore, opened, pairs);
    const kept = `Loaded the backup as SQL, so "${app.name}" keeps its own users and passwords`;
    return { isLoaded: true, warnings: tables.length > 0 ? warnings : [kept, ...warnings] };
  }

  async #loadAll(
    dyno: ImageDyno,
    survey: Survey,
    restore: SqlRestore,
    opened: OpenedCopy,
    pairs: ReturnType<typeof pairDatabases>,
  ): Promise<readonly string[]> {
    const warnings: string[] = [];
    const [, lacked] = pairs.find(([, to]) => !survey.databases.includes(to)) ?? [];
    if (lacked !== undefined && !survey.isAdmin)
      throw new PlatformError(
        'precondition_failed',
        `Cannot create the backup's database "${lacked}" in "${dyno.app.name}" without its root password. Nothing was changed`,
        {
          hint: `Get one database with \`kith backups:download ID --sql --database NAME\`, and load that file. ${FILES_HINT}`,
        },
      );
    for (const [at, [from, database]] of pairs.entries()) {
      const read = (): AsyncIterable<Uint8Array> => opened.dump(from, restore.tables);
      try {
        warnings.push(
          ...(await loadDatabase(this.#parts, {
            ...restore,
            dyno,
            survey,
            database,
            read,
            isSelection: true,
          })),
        );
      } catch (cause) {
        if (at === 0) throw cause;
        const loaded = pairs.slice(0, at).map(([, to]) => to);
        throw new PlatformError(
          'precondition_failed',
          `Loaded ${loaded.join(', ')}, but not ${database}: ${explain(cause)}`,
          {
            hint: warnings.join('. '),
            cause,
          },
        );
      }
    }
    return warnings;
  }

  #deadline(): AbortSignal {
    return AbortSignal.any([this.#parts.closing, AbortSignal.timeout(WORK_MS)]);
  }
}

function noDatabase(): PlatformError {
  return new PlatformError('invalid_params', 'The backup has no files of MySQL, MariaDB or PostgreSQL', {
    hint: "Choose a backup of the server's volume from `kith backups`",
  });
}

function withFilesHint(cause: unknown): never {
  if (!(cause instanceof PlatformError)) throw cause;
  throw new PlatformError(
    cause.code,
    `Cannot load the backup as SQL, so nothing was changed. ${cause.message}`,
    {
      hint: `${cause.hint === undefined ? '' : `${cause.hint}. `}${FILES_HINT}`,
      cause,
    },
  );
}
