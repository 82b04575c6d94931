import { expect, test } from 'vitest';
import { dynoFact, wantedSlot } from '../dynos/placement/builders.ts';
import { startApi } from './harness.ts';
import { OLDEST_FORMAT } from '../../src/ledger/format.ts';

const AT = '/kith/apps/blog/ports';

test('opens an internal port, lists it with its address and closes it', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const port = {
    app: { id: app, name: 'blog' },
    type: 'db',
    number: 61_500,
    address: 'kith.internal:61500',
    dynos: { up: 0, wanted: 0 },
  };
  expect(await api.call('POST', AT, { type: 'db', number: 61_500 })).toMatchObject({
    status: 201,
    body: port,
  });
  expect(await api.call('POST', AT, { type: 'db' })).toMatchObject({ status: 201, body: port });
  expect(await api.call('GET', AT)).toMatchObject({ status: 200, body: [port] });
  expect(await api.call('GET', '/kith/ports')).toMatchObject({ status: 200, body: [port] });
  expect(await api.call('DELETE', `${AT}/db`)).toMatchObject({ status: 200, body: port });
  expect(await api.call('GET', '/kith/ports')).toMatchObject({ status: 200, body: [] });
  expect(await api.call('DELETE', `${AT}/db`)).toMatchObject({ status: 404, body: { resource: 'port' } });
});

test('counts only dynos that have a port as up', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const slot = wantedSlot(`${app}/db.1`);
  const dynos = [dynoFact(slot), dynoFact(slot, { port: null }), dynoFact(slot, { phase: 'starting' })];
  api.localPeer.announce({ dynos });
  await api.call('POST', AT, { type: 'db' });
  expect(await api.call('GET', AT)).toMatchObject({ body: [{ dynos: { up: 1 } }] });
});

test('a published port counts its dynos', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const at = '/kith/apps/blog/published-ports';
  await api.call('POST', at, { type: 'db', protocol: 'tcp', port: 2222, inside: 22 });
  const dynos = [dynoFact(wantedSlot(`${app}/db.1`))];
  api.localPeer.announce({ dynos });
  expect(await api.call('GET', at)).toMatchObject({ body: [{ dynos: { up: 1 } }] });
});

test('changing only whom a published port admits keeps where it leads', async () => {
  await using api = await startApi();
  await api.deployedApp();
  const publish = async (fields: object): Promise<unknown> =>
    (await api.call('POST', '/kith/apps/blog/published-ports', { type: 'web', port: 2222, ...fields })).body;
  const target = { inside: 22, proxy_protocol: true };
  const omitted = { inside: null, proxy_protocol: false };
  await publish(target);
  expect(await publish({ ...omitted, allow: 'everyone' })).toMatchObject({ ...target, allow: 'everyone' });
  expect(await publish({ inside: 23, allow: 'home' })).toMatchObject({ inside: 23, proxy_protocol: false });
  expect(await publish(omitted)).toMatchObject(omitted);
});

test('until the upgrade is finished, only a port that is open already can be limited', async () => {
  await using api = await startApi();
  await api.deployedApp();
  const view = api.localPeer.view.bind(api.localPeer);
  api.localPeer.view = () => ({ ...view(), format: OLDEST_FORMAT });
  const publish = async (fields: object): Promise<number> =>
    (await api.call('POST', '/kith/apps/blog/published-ports', { type: 'web', port: 2222, ...fields }))
      .status;
  expect([await publish({ allow: 'home' }), await publish({}), await publish({ allow: 'home' })]).toEqual([
    409, 201, 201,
  ]);
});

test('rejects an out-of-range number, a taken number and an invalid process type', async () => {
  await using api = await startApi();
  await api.deployedApp();
  await api.call('POST', AT, { type: 'db', number: 61_500 });
  expect(await api.call('POST', AT, { type: 'cache', number: 22 })).toMatchObject({
    status: 422,
    body: { id: 'invalid_params' },
  });
  expect(await api.call('POST', AT, { type: 'cache', number: 61_500 })).toMatchObject({
    status: 409,
    body: { message: 'Cannot open "cache" of "blog": port 61500 is taken' },
  });
  expect(await api.call('POST', AT, { type: 'no such' })).toMatchObject({ status: 422 });
});
