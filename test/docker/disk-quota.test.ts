// @module-tag docker
import { expect, test } from 'vitest';
import { hasLostCount } from '../../agent/dynos/runtimes/docker/quotas/btrfs-quota.ts';
import type { DynoId } from '../../src/ids.ts';
import { eventually } from '../helpers/eventually.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import { EngineStage } from './engine-stage.ts';
import type { OwnEngine } from './own-engine.ts';

const DISK_MIB = 1_024;
const QUOTA_MIB = 256;

test.concurrent("limits a dyno's writes to its quota, without affecting the disk or other dynos", async () => {
  await using stage = await EngineStage.open({
    disk: { type: 'btrfs', mib: DISK_MIB },
    dynoDiskMiB: QUOTA_MIB,
  });
  const { dir, engine, runtime, events } = stage;
  expect(runtime.isolation).toContain(`, ${QUOTA_MIB} MiB of disk`);
  const slug = await makeSlug(dir, { file: 'x' });
  await runtime.prepare(slug);
  const freeMiB = await engine.freeMiB();
  const startGreedy = async (): Promise<DynoId> => {
    const greedy = dynoSpec(slug, 'cat /dev/zero >rest; echo "status $?"; sleep 1000; true');
    await runtime.start(greedy);
    const said = await events.line(greedy.dyno, /cat: /, 120_000);
    expect(said).toMatch(/quota exceeded|no space left/i);
    await events.line(greedy.dyno, 'status 1');
    expect(await engine.freeMiB()).toBeGreaterThan(freeMiB - QUOTA_MIB * 1.2);
    return greedy.dyno;
  };
  const greedy = await startGreedy();
  const other = dynoSpec(slug, 'echo much >more && cat more file');
  await runtime.start(other);
  expect((await events.exited(other.dyno)).status).toBe(0);
  expect(events.lines(other.dyno)).toEqual(['much', 'x']);
  await runtime.remove(other.dyno);
  await runtime.remove(greedy);
  const isFree = async (): Promise<void> => expect(await engine.freeMiB()).toBeGreaterThan(freeMiB - 64);
  await eventually(isFree, { withinMs: 90_000 });

  await loseCount(engine);
  await eventually(async () => !(await hasLostCount(await uuidOf(engine))), { withinMs: 120_000 });
  await runtime.remove(await startGreedy());
}, 300_000);

async function uuidOf(engine: OwnEngine): Promise<string> {
  return /uuid: (\S+)/.exec(await engine.btrfs('filesystem', 'show'))?.[1] ?? '';
}

/** Makes quotas inconsistent, which disables limits, by grouping a subvolume that shares data with others. */
async function loseCount(engine: OwnEngine): Promise<void> {
  const member = /^0\/\d{3,}/m.exec(await engine.btrfs('qgroup', 'show'))?.[0] ?? '';
  await engine.btrfs('qgroup', 'create', '1/1');
  await engine.btrfs('qgroup', 'assign', '--no-rescan', member, '1/1');
  await engine.btrfs('qgroup', 'remove', '--no-rescan', member, '1/1');
  await engine.btrfs('qgroup', 'destroy', '1/1');
}

test.concurrent('on a disk without quotas, dynos start and the runtime reports no disk limit', async () => {
  await using stage = await EngineStage.open({ disk: { type: 'xfs', mib: 512 }, dynoDiskMiB: 128 });
  const { dir, engine, runtime, events } = stage;
  expect((await engine.docker('info', '--format', '{{.Driver}} {{.DriverStatus}}')).trim()).toMatch(
    /^overlay2 .*\[Backing Filesystem xfs\]/,
  );
  expect(runtime.isolation).toContain('; no disk limit');
  expect(await engine.docker('ps', '-aq', '--filter', 'label=kith.role=image')).toBe('');
  const dyno = dynoSpec(await makeSlug(dir, { file: 'x' }), 'cat file');
  await runtime.start(dyno);
  expect((await events.exited(dyno.dyno)).status).toBe(0);
  await runtime.remove(dyno.dyno);
}, 300_000);
