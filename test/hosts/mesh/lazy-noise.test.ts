import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';
import { expect, onTestFinished, test } from 'vitest';
import { lazyNoise } from '../../../agent/hosts/mesh/lazy-noise.ts';

async function start(isLazy: boolean) {
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [isLazy ? lazyNoise : noise()],
    streamMuxers: [yamux()],
  });
  onTestFinished(() => node.stop());
  return node;
}

test.for(['dials', 'accepts'])('%s a peer that has only Noise', async (role) => {
  const [dialer, listener] = await Promise.all([start(role === 'dials'), start(role === 'accepts')]);
  expect(await dialer.dial(listener.getMultiaddrs())).toMatchObject({ encryption: '/noise', status: 'open' });
});
