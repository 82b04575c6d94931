import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import dnsPacket from 'dns-packet';
import { expect, test } from 'vitest';
import type { PortReport } from '../../../src/interfaces/router.ts';
import { OPEN_SOCKETS } from '../../../src/network/routing/ports/open-services.ts';
import { answerQuery, refuseQuery } from '../../../src/network/routing/ports/service-dns.ts';
import { eventually } from '../../helpers/eventually.ts';
import { ownHost } from './helpers/ports.ts';
import { routeApp, startRouter, tableOf } from './helpers/test-router.ts';

const DYNO = '127.0.0.2';

test("the router answers a dyno's own service names, and passes others to the host's name server", async () => {
  await using router = await startRouter();
  await using upstream = createSocket('udp4').bind(0, '127.0.0.1');
  await once(upstream, 'listening');
  upstream.on('message', (query, { port, address }) =>
    upstream.send(answerQuery(query, { 'nas.test': '192.0.2.1' }) ?? refuseQuery(query), port, address),
  );
  const host = ownHost();
  let report: PortReport | undefined;
  router.handle.onPorts((latest) => (report = latest));
  const names = { db: '246.1.1.1', 'mail.test': '246.2.2.2' };
  const nameServer = { host: '127.0.0.1', port: upstream.address().port };
  const open = { clients: { [DYNO]: { names, neighbours: [], routes: {} } }, flowLookups: '', nameServer };
  await router.handle.setTable(tableOf(routeApp([]), { internalHost: host, open }));
  const udpPort = await eventually(() => report?.services?.[OPEN_SOCKETS.dnsOverUdp]);
  const from = (address: string): Resolver => {
    const resolver = new Resolver();
    resolver.setServers([`${host}:${udpPort}`]);
    resolver.setLocalAddress(address);
    return resolver;
  };
  upstream.send('?', udpPort, host);
  expect(await from(DYNO).resolve4('DB')).toEqual([names.db]);
  await expect(from(DYNO).resolve6('db')).rejects.toThrow('ENODATA');
  expect(await from(DYNO).resolve4('nas.test')).toEqual(['192.0.2.1']);
  await expect(from(DYNO).resolveMx('mail.test')).rejects.toThrow('EREFUSED');
  await expect(from('127.0.0.3').resolve4('db')).rejects.toThrow('EREFUSED');

  // Another number of processes makes a successor take over the sockets.
  await router.handle[Symbol.asyncDispose]();
  await router.reopen(2);
  expect(await from(DYNO).resolve4('db')).toEqual([names.db]);

  const port = await eventually(() => report?.services?.[OPEN_SOCKETS.dnsOverTcp]);
  const socket = connect({ host, port, localAddress: DYNO });
  socket.write(dnsPacket.streamEncode({ type: 'query', questions: [{ type: 'A', name: 'db' }] }));
  expect(dnsPacket.streamDecode(await buffer(socket)).answers).toMatchObject([{ data: names.db }]);
});
