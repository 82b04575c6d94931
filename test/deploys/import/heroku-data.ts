import { DatabaseProcess } from '../../data/addons/database-process.ts';
import { query, type PostgresProcess } from '../../data/addons/postgres-process.ts';
import { send } from '../../data/addons/redis-process.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';

const PASSWORD = 'p0123456789abcdef';

/** A database with the objects that Heroku adds, which its owner can neither read nor create. @returns its URL */
export async function herokuDatabase(server: PostgresProcess, name: string): Promise<string> {
  await query(server.url, `CREATE ROLE ${name} LOGIN PASSWORD '${PASSWORD}${name}'`);
  await query(server.url, `CREATE DATABASE ${name} OWNER ${name}`);
  await query(
    server.url.replace(/postgres$/, name),
    `CREATE SCHEMA heroku_ext; GRANT USAGE ON SCHEMA heroku_ext TO PUBLIC;
     CREATE EXTENSION citext SCHEMA heroku_ext; CREATE EXTENSION pg_stat_statements SCHEMA heroku_ext;
     ALTER DATABASE ${name} SET search_path = "$user", public, heroku_ext;
     ALTER SCHEMA public OWNER TO ${name};
     CREATE SCHEMA _heroku; CREATE TABLE _heroku.private (n int);
     CREATE FUNCTION _heroku.create_ext() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
     CREATE EVENT TRIGGER log_create_ext ON ddl_command_end EXECUTE FUNCTION _heroku.create_ext()`,
  );
  return server.urlOf(name, PASSWORD + name, name);
}

/** Redis with an untrusted certificate, and without the commands that copy whole servers. */
export async function herokuRedis(): Promise<
  AsyncDisposable & { readonly plain: string; readonly tls: string }
> {
  const server = new DatabaseProcess('redis');
  const [port, tlsPort] = [await freePort(), await freePort()];
  const { cert, key } = await certificateFor('redis.invalid');
  server.write('cert', cert);
  server.write('key', key);
  const settings = [
    `bind 127.0.0.1\nport ${port}\nrequirepass ${PASSWORD}cache\nsave ""`,
    `tls-port ${tlsPort}\ntls-cert-file cert\ntls-key-file key\ntls-auth-clients no`,
    ...['CONFIG', 'SYNC', 'PSYNC', 'SAVE', 'BGSAVE', 'MIGRATE', 'DUMP'].map(
      (name) => `rename-command ${name} ""`,
    ),
  ];
  server.write('redis.conf', settings.join('\n'));
  await server.start('redis-server', ['redis.conf']);
  const plain = `redis://:${PASSWORD}cache@127.0.0.1:${port}`;
  await eventually(() => send(plain, 'PING'), { withinMs: 60_000 });
  const tls = `rediss://:${PASSWORD}cache@127.0.0.1:${tlsPort}`;
  return { plain, tls, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}
