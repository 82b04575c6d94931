import { expect, test } from 'vitest';
import type { PeerFacts } from '../../../src/facts.ts';
import { INSTALLATION_STEPS } from '../../../src/hosts/upgrades/installation-steps.ts';
import { cluster, type TestPeer } from '../../ledger/builders.ts';

const hosts = cluster(2);
const { view } = hosts[0] as TestPeer;
const [ash, birch] = hosts.map(({ id }) => view.members.get(id)?.name);

const DEB = 'sudo apt install ./kith_2.0.0_$(dpkg --print-architecture).deb';
const CHECKOUT = 'npm run setup && sudo cli/kith service:install';
const PUSH = 'kith peers:add USER@HOST';

/** Each step as its subject, where its command runs, and that command. */
function stepsFor(...reported: (string | undefined)[]) {
  const peers = hosts.map(({ signer }, index) => ({
    peer: signer.peer,
    verdict: 'alive' as const,
    facts: { version: '6.6.6', arch: '$(id)', oldInstallation: reported[index] } as PeerFacts,
  }));
  return INSTALLATION_STEPS.installation
    .find({ view, peers, servers: [], build: '2.0.0+20270101000000.aa', now: 0 })
    .map(({ subject, command }) => [subject, command?.host, command?.text]);
}

test('a current installation has no step', () => {
  expect(stepsFor()).toEqual([]);
});

test('a pushed copy is renewed from another host, after that one', () => {
  expect(stepsFor('pushed', 'deb')).toEqual([
    [birch, birch, DEB],
    [ash, birch, PUSH],
  ]);
});

test.each(['copy', 'constructor', '$(id)'])('takes the source "%s" to follow the manual', (source) => {
  expect(stepsFor(source, source)).toEqual([
    [ash, ash, CHECKOUT],
    [birch, ash, PUSH],
  ]);
});
