import { expect, test } from 'vitest';
import { Deadlines } from '../../../agent/network/router/io/deadlines.ts';
import { PeerLinks } from '../../../agent/network/router/links/peer-links.ts';
import { PeerTls } from '../../../agent/network/router/links/peer-tls.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import type { PeerId } from '../../../src/ids.ts';
import { routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test('stops avoiding a peer that has lost its dynos and boots a new one', async () => {
  // Only provides a directory with a key and a certificate.
  await using other = await startRouter();
  const links = new PeerLinks({
    tls: new PeerTls(other.dir),
    relayPath: '',
    settings: { ...DEFAULT_SETTINGS, peerRetryMs: 3_600_000 },
    deadlines: new Deadlines(1_000),
    onBack() {},
  });
  const dyno = target({ port: 1, peer: 'far' as PeerId, local: false });
  const members = [dyno.peer];
  links.avoid(dyno);
  links.follow(tableOf(routeApp([dyno]), { members }));
  expect(links.isAvoided(dyno)).toBe(true);
  links.follow(tableOf(routeApp([], { coming: dyno }), { members }));
  expect(links.isAvoided(dyno)).toBe(false);
});
