import { expect, test } from 'vitest';
import { LONG_START_MS } from '../../src/dynos/life/timeouts.ts';
import type { ProcessType } from '../../src/ids.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { OutcomeStage } from './outcome-stage.ts';

/** An app whose next release is an image with Docker's defaults. */
function withImage(
  lookEveryMs: number,
  settings: { hasDockerDefaults?: true; port?: number } = { hasDockerDefaults: true },
) {
  const stage = new OutcomeStage(1);
  const [peer, app] = [stage.peer(0), stage.id];
  stage.lookEveryMs = lookEveryMs;
  peer.runtimeKind = 'docker';
  peer.crash('agent-down');
  peer.start();
  stage.do(peer, {
    type: 'container.update',
    app,
    process: 'web' as ProcessType,
    settings,
    files: {},
  });
  stage.run(60_000);
  const slug = { ...(stage.release(peer).slug as SlugRef), format: 'image', isForDocker: true } as const;
  const deploy = () => stage.do(peer, { type: 'release.deploy', app, slug, description: 'Image' });
  return { stage, peer, app, deploy };
}

test('a release is pending during a long start, and its timeout stops no dyno', () => {
  const { stage, peer, deploy } = withImage(4_000);
  const starts = stage.starts();
  peer.runtime.slowBootMs = LONG_START_MS + 20 * 60_000;
  deploy();
  stage.run(LONG_START_MS);
  expect(stage.outcomes()).toEqual(['pending']);
  stage.reach('failed timeout', 16 * 60_000);
  stage.reach('live', 10 * 60_000);
  expect(stage.starts() - starts).toBe(1);
});

test('a check that does not pass in time fails the release, but the dyno can finish its start', () => {
  const { stage, peer, app, deploy } = withImage(1_000);
  const setting = { probe: { tag: 'command', command: 'check' }, startPeriodMs: 0 } as const;
  stage.do(peer, { type: 'check.set', app, process: 'web', setting });
  stage.run(60_000);
  const starts = stage.starts();
  const old = [...peer.state.dynos.keys()];
  peer.runtime.health.isSick = ({ dyno }) => !old.includes(dyno);
  deploy();
  stage.reach('failed health_check', 120_000);
  expect(stage.release(peer).launches?.[0]?.failure?.reason).toBe('web.1 never passed its health check');
  stage.run(120_000);
  peer.runtime.health.isSick = () => false;
  stage.reach('live', 60_000);
  expect(stage.starts() - starts).toBe(1);
});

test('a Dockerfile app that does not open its port fails within minutes, and the old dyno stays up', () => {
  const { stage, peer, deploy } = withImage(4_000, { port: 80 });
  const starts = stage.starts();
  peer.runtime.slowBootMs = 10 * 60_000;
  deploy();
  stage.reach('failed timeout', 6 * 60_000);
  expect(stage.release(peer).launches?.[0]?.failure?.reason).toMatch(/^web has not answered on port \d+/);
  expect([...peer.state.dynos.values()].map(({ state }) => state.tag)).toEqual(['up', 'starting']);
  stage.reach('live', 6 * 60_000);
  expect(stage.starts() - starts).toBe(1);
});

test('the last live release returns after a reboot, although the failed one is still starting', () => {
  const { stage, peer, deploy } = withImage(4_000, { port: 80 });
  peer.runtime.listens = ({ slot }) => slot.format !== 'image';
  deploy();
  stage.reach('failed timeout', 6 * 60_000);
  peer.crash('power-off');
  peer.start();
  stage.run(30_000);
  const dynos = [...peer.state.dynos.values()].map(({ slot, state }) => `${slot.format} ${state.tag}`);
  expect(dynos.toSorted()).toEqual(['image starting', 'slug up']);
});

test("a slug's boot_timeout keeps both the dyno and its release waiting", () => {
  const stage = new OutcomeStage(1);
  const [peer, app] = [stage.peer(0), stage.id];
  stage.lookEveryMs = 2_000;
  stage.run(60_000);
  const starts = stage.starts();
  const settings = { bootSeconds: 1_800 };
  stage.do(peer, { type: 'container.update', app, process: 'web' as ProcessType, settings, files: {} });
  peer.runtime.slowBootMs = 25 * 60_000;
  stage.do(peer, {
    type: 'release.deploy',
    app,
    slug: stage.release(peer).slug as SlugRef,
    description: 'Slow',
  });
  stage.run(24 * 60_000);
  expect(stage.outcomes()).toEqual(['pending']);
  stage.reach('live', 5 * 60_000);
  expect(stage.starts() - starts).toBe(1);
});

test("a slug's running dyno takes a new stop_timeout without a restart", () => {
  const stage = new OutcomeStage(1);
  const [peer, app] = [stage.peer(0), stage.id];
  stage.run(60_000);
  const starts = stage.starts();
  const settings = { stopSeconds: 120 };
  stage.do(peer, { type: 'container.update', app, process: 'web' as ProcessType, settings, files: {} });
  stage.run(60_000);
  stage.do(peer, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 0 }] });
  const life = () => [...peer.state.dynos.values()][0];
  stage.until('the dyno stops', () => life()?.state.tag === 'stopping', 60_000);
  expect(life()?.slot.timeouts?.stopSeconds).toBe(120);
  expect(stage.starts()).toBe(starts);
});
