import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  createReadStream,
  existsSync,
  mkdirSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { createZstdCompress } from 'node:zlib';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { askPeer } from '../../../agent/lib/peer-service/ask.ts';
import { serve } from '../../../agent/lib/peer-service/serve.ts';
import {
  chooseVersion,
  isPrivate,
  programOf,
  readChoice,
  updateChoice,
  versionsDir,
} from '../../../agent/hosts/upgrades/choice.ts';
import { followUpgrades } from '../../../agent/hosts/upgrades/follow-upgrades.ts';
import { OWN_BUNDLE } from '../../../agent/hosts/upgrades/launch.ts';
import { outcomeHere, prepare } from '../../../agent/hosts/upgrades/prepare.ts';
import { pruneVersions } from '../../../agent/hosts/upgrades/stored-versions.ts';
import { settleTrial } from '../../../agent/hosts/upgrades/trial.ts';
import type { UpgradeParts } from '../../../agent/hosts/upgrades/upgrade-parts.ts';
import type { PeerId } from '../../../src/ids.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import type { UpgradeStage } from '../../../src/ledger/upgrades/upgrade-types.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { eventually } from '../../helpers/eventually.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { blobId, testSigner } from '../../ledger/builders.ts';
import { BROKEN, packAgent } from './packages.ts';
import { testChores } from '../../helpers/chores.ts';
import { BUILD } from '../../../agent/lib/own-build.ts';

const BY = { user: 'kith', request: null };
const OTHER = testSigner(1).peer;
const TURN = { name: 'upgrade-turn', request: z.object({ upgrade: z.string() }), reply: z.boolean() };
const TARGET = {
  id: '00000000-0000-4000-8000-000000000001',
  version: '99.0.0',
  bundles: { [process.arch]: blobId('new') },
  mayDowngrade: false,
};
const PREVIOUS = { version: '98.0.0', blob: blobId('previous') };
const TRIAL = {
  upgrade: TARGET.id,
  version: TARGET.version,
  blob: OWN_BUNDLE as string,
  withinMs: 0,
  needsPeer: true,
  isStarted: true,
};

/** One of two hosts, at the start of an upgrade. */
async function setUp() {
  const temp = await tempDir();
  const [dir, localPeer, network, stop] = [
    temp.path,
    new LedgerPeer(),
    new MemoryNetwork(),
    new AbortController(),
  ];
  const chores = testChores({ closing: stop.signal });
  onTestFinished(async () => {
    stop.abort();
    await chores.settled();
    await temp[Symbol.asyncDispose]();
  });
  mkdirSync(versionsDir(dir));
  updateChoice(dir, { current: PREVIOUS });
  localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, BY);
  localPeer.write({ type: 'upgrade.set', target: TARGET }, BY);
  for (const peer of [localPeer.self, OTHER]) localPeer.announce({ peer, format: FORMAT });
  const reached = [OTHER];
  const parts: UpgradeParts = {
    config: { dir, takesUpgrades: true, upgradeWaitMs: 120_000 },
    localPeer,
    mesh: network.add(localPeer.self),
    blobs: new FileBlobs(dir),
    router: { hasFailedReplacement: false },
    holders: () => [],
    others: () => reached,
    startOver: vi.fn<UpgradeParts['startOver']>(),
    closing: stop.signal,
    log: pino({ level: 'silent' }),
    chores,
  };
  const report = (peer: PeerId, stage: UpgradeStage) =>
    localPeer.write({ type: 'upgrade.report', peer, report: { upgrade: TARGET.id, stage, note: '' } }, BY);
  /** Resolves once the host has taken one step. */
  const follow = (change: Partial<UpgradeParts> = {}) => {
    followUpgrades({ ...parts, ...change, addons: { serverApp: () => null } });
    return chores.settled();
  };
  return { dir, parts, localPeer, reached, report, follow, other: network.add(OTHER) };
}

test('keeps a new version only once it reaches a peer', async () => {
  const { dir, parts, localPeer, reached } = await setUp();
  updateChoice(dir, { trial: TRIAL });
  reached.pop();
  const when = vi.spyOn(localPeer, 'when');
  const settled = settleTrial(parts);
  await eventually(() => when.mock.calls.length > 0 || readChoice(dir).trial === null);
  expect(readChoice(dir)).toMatchObject({ current: PREVIOUS, trial: TRIAL });
  reached.push(OTHER);
  localPeer.changes.announce();
  expect(await settled).toBe(true);
  expect(readChoice(dir)).toMatchObject({ current: { version: TRIAL.version }, trial: null });
});

test('a host that was alone needs no peer, but its agent must stay up for a while', async () => {
  const { dir, parts, reached } = await setUp();
  reached.pop();
  updateChoice(dir, { trial: { ...TRIAL, needsPeer: false } });
  await expect(settleTrial({ ...parts, closing: AbortSignal.abort() })).rejects.toThrow('aborted');
  expect(readChoice(dir).current).toEqual(PREVIOUS);
  expect(await settleTrial(parts)).toBe(true);
});

test('does not keep a version on trial that is not the running one', async () => {
  const { dir, parts } = await setUp();
  updateChoice(dir, { trial: { ...TRIAL, blob: 'other' } });
  await settleTrial(parts);
  expect(readChoice(dir)).toMatchObject({ current: PREVIOUS, trial: null, failure: { upgrade: TARGET.id } });
});

test.for([
  [BUILD, 'done'],
  ['0.0.1', 'failed'],
] as const)(
  'a failure ends only once all hosts run the version: beside %s it is %s',
  async ([version, stage]) => {
    const { localPeer, report, follow } = await setUp();
    localPeer.write({ type: 'upgrade.set', target: null }, BY);
    localPeer.write({ type: 'upgrade.set', target: { ...TARGET, version: BUILD } }, BY);
    report(localPeer.self, 'failed');
    localPeer.statuses.length = 0;
    localPeer.announce({ version: BUILD });
    localPeer.announce({ peer: OTHER, version });
    await follow();
    expect(localPeer.view().upgrade?.reports.get(localPeer.self)?.stage).toBe(stage);
  },
);

test('goes back if the new router did not start', async () => {
  const { dir, parts, follow } = await setUp();
  updateChoice(dir, { trial: TRIAL });
  void follow({ router: { hasFailedReplacement: true } });
  await eventually(() => readChoice(dir).trial === null);
  expect(readChoice(dir)).toMatchObject({ current: PREVIOUS, failure: { upgrade: TARGET.id } });
  await eventually(() => vi.mocked(parts.startOver).mock.calls.length === 1);
});

test.for([
  ['installed package is newer', { version: '0.0.1', mayDowngrade: true }],
  ['no package for', { bundles: {} }],
] as const)('skips an upgrade with the note "%s"', async ([note, change]) => {
  const { parts } = await setUp();
  const upgrade = { ...TARGET, reports: new Map() };
  expect(outcomeHere(parts, upgrade)).toBeNull();
  expect(outcomeHere(parts, { ...upgrade, ...change })).toEqual({
    stage: 'skipped',
    note: expect.stringContaining(note),
  });
});

test('goes back to a version above the installed one only on request', async () => {
  const { config } = (await setUp()).parts;
  // An agent reads the installed version once, when it starts.
  const script = `const { outcomeHere } = require('../../../agent/hosts/upgrades/prepare.ts');
    const [parts, upgrade] = ${JSON.stringify([{ config }, { ...TARGET, version: '0.0.2' }])};
    JSON.stringify([false, true].map((mayDowngrade) => outcomeHere(parts, { ...upgrade, mayDowngrade })))`;
  const env = { ...process.env, KITH_INSTALLED_VERSION: '0.0.1' };
  const said = execFileSync(process.execPath, ['-p', script], {
    cwd: import.meta.dirname,
    env,
    encoding: 'utf8',
  });
  expect(JSON.parse(said)).toMatchObject([{ stage: 'skipped' }, null]);
});

test.for(['has upgrades off', 'lets others change its folder', 'has failed before'])(
  'a host that %s does not take its turn',
  async (why) => {
    const { dir, parts, localPeer, report, follow, other } = await setUp();
    serve(other, TURN, () => true);
    report(localPeer.self, 'switching');
    if (why === 'lets others change its folder') chmodSync(dir, 0o777);
    if (why === 'has failed before')
      updateChoice(dir, { failure: { upgrade: TARGET.id, reason: 'It crashed' } });
    await follow({ config: { ...parts.config, takesUpgrades: why !== 'has upgrades off' } });
    expect(localPeer.view().upgrade?.reports.get(localPeer.self)?.stage).toBe(
      why === 'has failed before' ? 'failed' : 'skipped',
    );
    expect(readChoice(dir).trial).toBeNull();
  },
);

test.for([
  'objects',
  'fails to answer',
  'cancels the upgrade',
  'has not been heard since the start',
  'has failed',
])('does not switch if the other host %s', async (what) => {
  const { dir, localPeer, reached, report, follow, other } = await setUp();
  report(localPeer.self, 'switching');
  if (what === 'has not been heard since the start') reached.pop();
  if (what === 'has failed') report(OTHER, 'failed');
  serve(other, TURN, () => {
    if (what === 'fails to answer') throw new Error('Broken');
    if (what === 'cancels the upgrade') localPeer.write({ type: 'upgrade.set', target: null }, BY);
    return what !== 'objects';
  });
  await follow();
  expect(readChoice(dir).trial).toBeNull();
});

test('a host with peers switches on trial, and must reach one of them again', async () => {
  const { dir, localPeer, report, follow, other } = await setUp();
  report(localPeer.self, 'switching');
  serve(other, TURN, () => true);
  await follow();
  expect(readChoice(dir)).toMatchObject({
    current: PREVIOUS,
    trial: { needsPeer: true, isStarted: false, withinMs: 120_000 },
  });
});

test('agrees only to a claimed turn of the current upgrade, and not during its own trial', async () => {
  const { dir, localPeer, report, follow, other } = await setUp();
  const agrees = (upgrade = TARGET.id) =>
    askPeer(other, localPeer.self, TURN, { upgrade }, { withinMs: 60_000 });
  report(localPeer.self, 'done');
  void follow();
  expect(await agrees()).toBe(false);
  report(OTHER, 'switching');
  expect([await agrees(), await agrees('another')]).toEqual([true, false]);
  updateChoice(dir, { trial: TRIAL });
  expect(await agrees()).toBe(false);
});

test.for([
  ['holds another version', '98.0.0', '', 'Expected Kith 99.0.0'],
  ['does not load', '99.0.0', BROKEN.atImport, 'does not load'],
  ['hangs', '99.0.0', 'setInterval(() => {}, 1_000);', 'did not load within'],
  ['is damaged on the disk', '99.0.0', '', 'No blob'],
] as const)('is not ready with a package that %s', async ([what, version, main, note]) => {
  const { dir, parts } = await setUp();
  const cwd = dirname(packAgent(dir, version, main));
  execFileSync('tar', ['-cf', 'bundle.tar', '-C', 'package', 'dist'], { cwd });
  const { id } = await parts.blobs.write(
    createReadStream(join(cwd, 'bundle.tar')).pipe(createZstdCompress()),
  );
  if (what === 'hangs') Object.assign(parts.config, { upgradeWaitMs: 1 });
  if (what === 'is damaged on the disk') {
    writeFileSync(parts.blobs.path(id), 'damaged');
    vi.spyOn(parts.blobs, 'fetch').mockResolvedValue();
  }
  expect(await prepare(parts, TARGET.version, id)).toEqual({
    stage: 'failed',
    note: expect.stringContaining(note),
  });
});

test('removes no version that is current, wanted or used by a process', async () => {
  const { dir } = await setUp();
  const [wanted, used, old] = [blobId('wanted'), blobId(dir), blobId('old')];
  for (const name of [PREVIOUS.blob, wanted, used, old]) mkdirSync(join(versionsDir(dir), name));
  using child = spawn('bash', ['-c', 'echo; read -r', used]);
  await once(child.stdout, 'data');
  await pruneVersions(dir, wanted);
  expect(new Set(readdirSync(versionsDir(dir)))).toEqual(
    new Set(['choice.json', PREVIOUS.blob, wanted, used]),
  );
});

test('starts no version whose files are missing, or that has failed to load', async () => {
  const { dir } = await setUp();
  const { entry } = programOf(dir, PREVIOUS);
  expect([existsSync(entry), chooseVersion(dir, '1.0.0')]).toEqual([false, null]);
  mkdirSync(dirname(entry), { recursive: true });
  writeFileSync(entry, '');
  expect([chooseVersion(dir, '1.0.0'), chooseVersion(dir, '1.0.0', [PREVIOUS.blob])]).toEqual([
    PREVIOUS,
    null,
  ]);
});

test("starts no version from another user's folder", async () => {
  const { dir } = await setUp();
  expect(isPrivate(dir)).toBe(true);
  // Root's folders are trusted, so root gives this one away.
  if (process.getuid?.() === 0) chownSync(dir, 1, 1);
  using _ = vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(2);
  expect(isPrivate(dir)).toBe(false);
});
