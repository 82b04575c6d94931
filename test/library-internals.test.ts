/* Kith relies on a few things that its libraries do not promise. Each test here says what to check before an upgrade. */
import { readFileSync } from 'node:fs';
import { GCProfiler } from 'node:v8';
import { multiaddrConnectionPair } from '@libp2p/utils';
import { yamux } from '@libp2p/yamux';
import { expect, test, vi } from 'vitest';
import { Flow } from '../agent/hosts/mesh/flow.ts';
import { NARROW_WINDOW_BYTES, WIDE_WINDOW_BYTES } from '../agent/hosts/mesh/stream-window.ts';
import { AcmeError, withAcme } from '../agent/network/lib/certificates/acme-transport.ts';
import { noteSpentBuffers } from '../agent/lib/processes/spent-buffers.ts';
import { eventually } from './helpers/eventually.ts';

test.for([
  [
    '@libp2p/utils',
    '7.4.9',
    'agent/hosts/mesh/allowances.ts: all data passes the `onData` and `send` of a stream, and all inbound streams pass `onRemoteStream`',
  ],
  [
    '@libp2p/circuit-relay-v2',
    '4.2.22',
    'agent/hosts/mesh/circuit.ts: `reservationStore.hasReservation`, and the fields of a reservation',
  ],
  [
    'libp2p',
    '3.6.2',
    'agent/hosts/mesh/gate.ts: services register all their handlers through `components.registrar.handle`',
  ],
  [
    'acme-client',
    '5.4.0',
    'agent/network/lib/certificates/acme-transport.ts: all requests use the exported axios instance, and its interceptors do not retry our errors',
  ],
])('%s is the version whose internals were checked', ([name, version, checklist]) => {
  const { dependencies } = JSON.parse(
    readFileSync(new URL('../scripts/libraries/package.json', import.meta.url), 'utf8'),
  );
  expect(dependencies[name!], `Before you change this version, check ${checklist}`).toBe(version);
});

/** Sends 32 messages, twice the window in total. Returns how many frames the receiver sent back. */
async function framesBack() {
  const [near, far] = multiaddrConnectionPair();
  const sent = vi.spyOn(far, 'send');
  const [sender, receiver] = [near, far].map((end) =>
    yamux({ enableKeepAlive: false })().createStreamMuxer(end),
  );
  let bytes = 0;
  receiver!.addEventListener('stream', ({ detail }) =>
    detail.addEventListener('message', ({ data }) => (bytes += data.byteLength)),
  );
  const stream = await sender!.createStream();
  for (let count = 1; count <= 32; count += 1) {
    stream.send(new Uint8Array(16_384));
    await eventually(() => bytes === count * 16_384);
  }
  const frames = sent.mock.calls.length;
  near.abort(new Error('The test is over'));
  return frames;
}

test('yamux returns its window in halves, so a small message costs no frame back', async () => {
  expect(await framesBack()).toBeLessThan(10);
});

test('yamux widens the window of a flow only while the flow is fast', async () => {
  const clock = { now: 0 };
  using spies = new DisposableStack();
  spies.use(vi.spyOn(performance, 'now').mockImplementation(() => clock.now));
  // To yamux, all data then seems to arrive in one burst.
  spies.use(vi.spyOn(Date, 'now').mockReturnValue(0));
  const [near, far] = multiaddrConnectionPair({ delay: 0 });
  const [sender, receiver] = [near, far].map((end) =>
    yamux({ streamOptions: { maxStreamWindowSize: WIDE_WINDOW_BYTES } })().createStreamMuxer(end),
  );
  let arrived = Promise.withResolvers<void>();
  const handlers = { onData: () => arrived.resolve(), onNote() {}, onEnd() {}, onClose() {} };
  receiver!.addEventListener('stream', ({ detail }) => new Flow(detail, Infinity, handlers));
  const stream = await sender!.createStream();
  const flow = new Flow(stream, Infinity, handlers);
  const grantedAfter4MiB = async (stepMs: number) => {
    for (let count = 0; count < 128; count += 1) {
      arrived = Promise.withResolvers();
      clock.now += stepMs;
      flow.write(new Uint8Array(32_768));
      await arrived.promise;
    }
    return Reflect.get(stream, 'maxMessageSize');
  };
  expect(await grantedAfter4MiB(25)).toBeLessThanOrEqual(NARROW_WINDOW_BYTES);
  expect(await grantedAfter4MiB(1)).toBeGreaterThan(WIDE_WINDOW_BYTES / 2);
  expect(await grantedAfter4MiB(25)).toBeLessThanOrEqual(NARROW_WINDOW_BYTES);
  near.abort(new Error('The test is over'));
});

test('V8 collects only its young generation for spent buffers', () => {
  const profiler = new GCProfiler();
  profiler.start();
  for (let mib = 0; mib < 160; mib += 1) noteSpentBuffers(1024 ** 2);
  // A full collection that was already under way may take the place of some.
  expect(profiler.stop().statistics.filter(({ gcType }) => gcType === 'Scavenge').length).toBeGreaterThan(10);
});

test('the ACME client uses our transport and passes its errors on', async () => {
  const asked = withAcme({ ca: null, signal: new AbortController().signal }, async (acme) => {
    const accountKey = await acme.crypto.createPrivateEcdsaKey();
    // Our transport rejects plain HTTP without connecting.
    return new acme.Client({ directoryUrl: 'http://127.0.0.1:1/', accountKey }).getTermsOfServiceUrl();
  });
  await expect(asked).rejects.toBeInstanceOf(AcmeError);
});
