import { unless } from '../../../../src/deploys/setups/api-calls.ts';
import type { Client } from '../../api/client.ts';
import type { Context } from '../../line/context.ts';
import { chooseDatabase, databasesOf, type Database } from './choose-database.ts';
import { Forwarder, toDyno, type AskSession } from './forwarder.ts';
import { listenOnFirst, LOOPBACK, stablePorts } from './local-port.ts';
import { localUrl } from './local-url.ts';

/** Leads a local port to a database and prints its URL, until that fails for good. */
export async function forwardDatabase(
  context: Context,
  name: string | undefined,
  chosenPort: number | null,
): Promise<never> {
  const { api, screen } = context;
  const app = await context.app();
  const database = chooseDatabase(await databasesOf(api, app), app, name);
  const { id, image, kind } = database;
  const ownUrl = await imageUrl(context, database);
  // All sites have the same ids.
  const ports = chosenPort === null ? stablePorts(`${screen.siteName ?? ''}/${id}`) : [chosenPort];
  using forwarder = new Forwarder(context);
  using local = await listenOnFirst(
    ports,
    (socket) => forwarder.take(socket, 0),
    'Choose another one with --local-port',
  );
  const { port } = local;
  if (port !== ports[0])
    screen.warn(
      `The usual port ${ports[0]} is taken, so saved connections do not lead here. Is this command already running?`,
    );
  let shown = '';
  return await forwarder.run(image?.app.id ?? app, askFor(api, database), (resource) => {
    const { url, wasVerified } = localUrl(resource.database_url ?? ownUrl, port);
    // The password may have changed between two sessions.
    if (url === shown) return;
    shown = url;
    if (wasVerified)
      screen.warn(
        `A client cannot verify the server's certificate at ${LOOPBACK}. Turn that check off, but keep TLS on`,
      );
    if (screen.isJson)
      return screen.json({ app: resource.app, engine: kind.engine, host: LOOPBACK, port, url });
    screen.note(
      `Forwarding ${LOOPBACK}:${port} to ${database.names[0]} (${kind.title}) of ${screen.app(app)}. Press Ctrl-C to stop.`,
    );
    screen.line(url);
  });
}

function askFor(api: Client, { id, image }: Database): AskSession {
  if (image !== null) return toDyno(api, `${image.server.process_type}.1`, [image.server.port]);
  return (app) => api.post(`/kith/apps/${encodeURIComponent(app)}/addons/${id}/forwards`);
}

/** An add-on's URL comes with its session. An image's is put together from its config vars. */
async function imageUrl({ api, screen }: Context, { image, kind }: Database): Promise<string> {
  const url = `${kind.urlScheme}://${LOOPBACK}`;
  if (image === null) return url;
  const { app, server } = image;
  const type = encodeURIComponent(server.process_type);
  const login = await unless([403], api.get(`/kith/apps/${app.id}/database-servers/${type}/login`));
  if (login === null) {
    screen.warn(`The URL has no login, because reading it needs the permission deploy on "${app.name}"`);
    return url;
  }
  const { user, password, database } = login;
  if (password === null)
    screen.warn(`The URL has no password, because the config vars of "${app.name}" do not hold it`);
  const account = [user, ...(password ? [password] : [])].map(encodeURIComponent).join(':');
  return `${kind.urlScheme}://${account}@${LOOPBACK}/${encodeURIComponent(database ?? '')}`;
}
