import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { ROOT } from '../../../agent/data/live-copy-engine/files/changes.ts';
import { openMirrorEngine } from '../../../agent/data/live-copy-engine/mirror-engine.ts';
import { Inspector } from '../../../agent/data/live-copy-engine/verification/inspector.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Hosts, signal } from './hosts.ts';

// Each engine starts a thread, so the tests share two, and have a volume each.
const hosts = new Hosts((await tempDir()).path);
hosts.engines.b = (parts) =>
  openMirrorEngine({ ...parts, admits: (_from, { volume }) => !moved.has(volume) });
const moved = new Set<VolumeId>();
await hosts.restart('a', 'b');
afterAll(() => hosts.close());

function mirrored(name: string) {
  const volume = name as VolumeId;
  const [feed, target] = [hosts.feed('a', [volume]), join(hosts.dir, 'b', name)];
  return {
    volume,
    target,
    send: (text: string) => {
      writeFileSync(join(hosts.folder('a', volume), 'file'), text);
      return feed.round({ signal, isStopped: true });
    },
    [Symbol.asyncDispose]: () => feed[Symbol.asyncDispose](),
  };
}

const read = (folder: string) => readFileSync(join(folder, 'file'), 'utf8');

test.for(['take', 'setAside'] as const)(
  '%s applies the confirmed rounds before the journal goes',
  async (method) => {
    await using copy = mirrored(method);
    for (const text of ['first', 'second']) await copy.send(text);
    await hosts.b[method](copy.volume, copy.target);
    expect(read(copy.target)).toBe('second');
  },
);

test('a former writer changes nothing, on its open connection or a new one', async () => {
  await using copy = mirrored('former');
  await copy.send('first');
  moved.add(copy.volume);
  for (const text of ['second', 'and third'])
    await expect(copy.send(text)).rejects.toThrow('does not expect');
  await hosts.b.take(copy.volume, copy.target);
  expect(read(copy.target)).toBe('first');
  await expect(copy.send('the fourth')).rejects.toThrow('does not expect');
  expect(hosts.b.held().map(({ volume }) => volume)).not.toContain(copy.volume);
});

test('no round changes the files while a backup reads them', async () => {
  await using copy = mirrored('read');
  await copy.send('first');
  const text = await hosts.b.holdStill(copy.volume, async () => {
    await copy.send('second');
    return hosts.b.holdStill(copy.volume, async (folder) => read(folder));
  });
  expect(text).toBe('first');
});

test('a copy that has lost a file stops counting as complete, and does not take over', async () => {
  await using copy = mirrored('damaged');
  await copy.send('first');
  await hosts.b.holdStill(copy.volume, async (folder) => rmSync(join(folder, 'file')));
  await expect(hosts.b.take(copy.volume, copy.target)).rejects.toThrow('missing');
  await expect(hosts.b.take(copy.volume, copy.target)).rejects.toThrow('not complete');
  expect(readdirSync(join(hosts.dir, 'b'))).not.toContain('damaged');
});

test('a repair writes only bytes that fit, in time, to an unchanged file whose old bytes are kept', () => {
  const folder = hosts.folder('c');
  writeFileSync(join(folder, 'file'), 'rot');
  // A chunk without sums holds only zeros.
  const index = {
    fact: () => '00'.repeat(32),
    node: () => ({ id: 9, kind: 'file', size: 3 }),
    linkTo: () => ({ parent: ROOT, name: 'file' }),
    sums: () => undefined,
    commit: () => {},
  };
  const side = { folder, isRecorded: vi.fn(() => true), release: vi.fn(() => true), rewrite: vi.fn() };
  using inspector = new Inspector(index as never, side as never);
  const [spot, zeros, other] = [{ id: 9, chunk: 0 }, 'AAAA', 'BBBB'];
  const plan = (data: string) =>
    inspector.answer({ do: 'plan', spot, other: { state: 'whole', data, token: '' } });
  const write = (data: string, until: number | null = null) =>
    inspector.answer({ do: 'write', spot, data, until });
  side.release.mockReturnValueOnce(false);
  expect([zeros, other, zeros].map(plan)).toEqual([null, null, zeros]);
  side.isRecorded.mockReturnValueOnce(false);
  expect([write(zeros), write(other), write(zeros, 0), write(zeros)]).toEqual([false, false, false, true]);
  expect(side.rewrite).toHaveBeenCalledOnce();
});

const { cleanUp } = hosts.b as Awaited<ReturnType<typeof openMirrorEngine>>;
const mirrors = join(hosts.dir, 'b', '.mirrors');

test('files that cannot be deleted stay due until they are gone', async () => {
  await using copy = mirrored('stubborn');
  await copy.send('first');
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('PATH', mirrors);
  await hosts.b.drop(copy.volume);
  await expect(cleanUp.run(signal)).rejects.toThrow('rm failed');
  expect(cleanUp.isDue?.()).toBe(true);
  vi.unstubAllEnvs();
  await cleanUp.run(signal);
  expect(cleanUp.isDue?.()).toBe(false);
  expect(readdirSync(mirrors).join()).not.toContain('deleted-');
});

test.for(['gone', 'renewed'])('a failed drop is repeated, but spares a new copy: %s', async (name) => {
  await using copy = mirrored(name);
  await copy.send('first');
  const [held, away] = [join(mirrors, 'held'), join(mirrors, 'away')];
  await hosts.b.holdStill(copy.volume, async () => {});
  renameSync(held, away);
  writeFileSync(held, '');
  await hosts.b.drop(copy.volume);
  await expect(cleanUp.run(signal)).rejects.toThrow('ENOTDIR');
  expect(cleanUp.isDue?.()).toBe(true);
  rmSync(held);
  renameSync(away, held);
  if (name === 'renewed') await copy.send('second');
  await cleanUp.run(signal);
  expect(cleanUp.isDue?.()).toBe(false);
  expect(readdirSync(held).includes(name)).toBe(name === 'renewed');
});

test.for(['', '{"unknown":null}'])(
  'the files of a live copy are kept if the records are %j',
  async (text) => {
    const volume = `uncharted${text.length}`;
    {
      await using copy = mirrored(volume);
      await copy.send('first');
    }
    await hosts.restart('b');
    writeFileSync(join(hosts.dir, 'b/.mirrors/held.json'), text);
    await hosts.restart('b');
    expect(hosts.b.held()).toEqual([]);
    const kept = readdirSync(join(hosts.dir, 'b/.kept')).find((name) => name.includes(volume));
    expect(read(join(hosts.dir, 'b/.kept', `${kept}`))).toBe('first');
  },
);
