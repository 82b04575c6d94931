import { expect, test } from 'vitest';
import { chooseDatabase, databasesOf, type Database } from '../../cli/lib/dynos/forward/choose-database.ts';
import type { Client } from '../../cli/lib/api/client.ts';
import { ApiError } from '../../cli/lib/line/cli-error.ts';
import { stablePorts } from '../../cli/lib/dynos/forward/local-port.ts';
import { localUrl } from '../../cli/lib/dynos/forward/local-url.ts';
import { parsePorts } from '../../cli/lib/dynos/forward/parse-ports.ts';
import { ownAddresses } from '../../src/dynos/networks/own-addresses.ts';
import { ENGINES, type DatabaseEngine } from '../../src/lib/databases/engines.ts';

function database(name: string, engine: DatabaseEngine, isMain = false): Database {
  return { names: [name, engine], kind: ENGINES[engine], id: name, isMain, image: null };
}

test("reads Heroku's list of ports, and PORT for the dyno's own", () => {
  expect(parsePorts('4000, 9000:9001,8080:PORT')).toEqual([
    { local: 4000, remote: 4000 },
    { local: 9000, remote: 9001 },
    { local: 8080, remote: 'PORT' },
  ]);
});

test.each(['0', '65536', '80:', ':80', '1:2:3', '80,', '80:http', '1e3', '80,80:81'])(
  'rejects the ports %s',
  (text) => {
    expect(() => parsePorts(text)).toThrow(/port/);
  },
);

test('takes an unnamed database only if it is clearly the main one', () => {
  const [main, other] = [database('DATABASE', 'postgresql', true), database('shop-db', 'mysql')];
  const cache = database('REDIS', 'redis');
  expect(chooseDatabase([cache], 'shop', undefined)).toBe(cache);
  expect(chooseDatabase([cache, other], 'shop', undefined)).toBe(other);
  expect(chooseDatabase([cache, other, main], 'shop', undefined)).toBe(main);
  expect(() => chooseDatabase([other, database('old', 'mysql')], 'shop', undefined)).toThrow(
    'several databases',
  );
});

test("finds another app's attached add-on, beside a service that the user may not read", async () => {
  const [own, hidden] = ['shop', 'hidden'].map((id) => ({ app: { id }, group: 'shop', services: [] }));
  const answers: Record<string, unknown> = {
    '/apps/shop/addons': [],
    '/apps/shop/addon-attachments': [{ name: 'ORDERS', addon: { id: '1' }, config_vars: [] }],
    '/addons/1': { id: '1', name: 'orders-1', addon_service: { name: 'kith-postgresql' } },
    '/kith/apps/shop/service-names': own,
    '/kith/service-names': [own, hidden],
    '/kith/apps/shop/database-servers': [],
  };
  const get = async (path: string) =>
    answers[path] ?? Promise.reject(new ApiError(403, 'forbidden', 'No', ''));
  expect(await databasesOf({ get } as unknown as Client, 'shop')).toMatchObject([{ id: '1' }]);
});

test('takes a named database only if the name fits one', () => {
  const all = [database('DATABASE', 'mysql', true), database('OLD', 'mysql')];
  expect(chooseDatabase(all, 'shop', 'old')).toBe(all[1]);
  expect(() => chooseDatabase(all, 'shop', 'mysql')).toThrow('several databases');
  expect(() => chooseDatabase(all, 'shop', 'new')).toThrow('no database "new"');
});

test.each([
  ['postgres://u:p%40@kith.internal:62817/d', 'postgres://u:p%40@127.0.0.1:20001/d', false],
  [
    'postgres://u@db/d?sslmode=require&options=-c%20a',
    'postgres://u@127.0.0.1:20001/d?sslmode=require&options=-c%20a',
    false,
  ],
  [
    'postgres://u@db/d?sslmode=verify-full&sslrootcert=/ca&host=db',
    'postgres://u@127.0.0.1:20001/d?sslmode=require',
    true,
  ],
  ['mysql://u@[fd00::1]/d?ssl-mode=VERIFY_IDENTITY', 'mysql://u@127.0.0.1:20001/d?ssl-mode=REQUIRED', true],
  ['rediss://u:p@cache:6380', 'rediss://u:p@127.0.0.1:20001', true],
])('leads %s to the local port', (original, url, wasVerified) => {
  expect(localUrl(original, 20_001)).toEqual({ url, wasVerified });
});

test("a database's port never changes, because tools have saved it", () => {
  expect(stablePorts('/shop').slice(0, 2)).toEqual([29_249, 29_350]);
});

test("in the host's network, only addresses that no other program can get are the dyno's", () => {
  const own = (host: string) => ({ host, isOwn: true });
  const other = (host: string) => ({ host, isOwn: false });
  expect(ownAddresses([other('0.0.0.0')])).toEqual([]);
  expect(ownAddresses([own('0.0.0.0')])).toEqual(['127.0.0.1']);
  expect(ownAddresses([own('0.0.0.0'), other('127.0.0.1')])).toEqual([]);
  expect(ownAddresses([own('::'), other('0.0.0.0')])).toEqual(['::1']);
  expect(ownAddresses([own('127.0.0.2'), other('127.0.0.1')])).toEqual(['127.0.0.2']);
});
