import { join } from 'node:path';
import type { DynoEffect, DynoLife } from '../../src/dynos/life/types.ts';
import type { DynoId } from '../../src/ids.ts';
import { isGoodAnswer } from '../../src/lib/reports/answer-status.ts';
import { Prober } from '../dynos/health/prober.ts';
import { UnprovenDynos } from '../dynos/health/unproven-dynos.ts';
import type { DynoManager } from '../peer/dyno-manager.ts';
import { isHttp2Slot } from '../peer/http2-dynos.ts';
import { lifeEnvironment } from '../peer/environment.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';
import { portsOfSlot } from '../../src/peer/routes/route-dyno-ports.ts';
import { pause } from '../lib/waiting/pause.ts';
import { frontPageOf } from './front-page-of.ts';
import { keepStandbyImages } from './keep-standby-images.ts';
import { frontPageStatus } from '../dynos/health/front-page.ts';

/** Divides the effects on formation dynos between the health checks and the dyno manager. */
export function performDynoEffects(agent: AgentContext & HostServices, dynos: DynoManager): UnprovenDynos {
  const { dir, loop, view, keys, tasks, runtime, closing, log } = agent;
  const unproven = new UnprovenDynos(join(dir.path, 'unproven'), log);
  const prober = new Prober({
    runtime,
    closing,
    speaksHttp2: ({ slot }) => isHttp2Slot(slot, view(), keys),
    protocolOf: ({ slot }) => portsOfSlot(slot, view())?.main,
    environment: (life) => lifeEnvironment(life, view(), keys),
  });
  const probe = async (life: DynoLife, effect: DynoEffect & { tag: 'probe' }): Promise<void> => {
    const outcome = await prober.probe(life, effect);
    if (closing.aborted) return;
    loop.dispatch({ tag: 'dyno', dyno: life.dyno, event: { tag: 'probed', index: effect.index, outcome } });
  };
  const ask = async ({ dyno }: DynoLife, { afterMs, old }: DynoEffect & { tag: 'ask' }): Promise<void> => {
    // A derived signal, because Node warns about many listeners on one.
    const signal = AbortSignal.any([closing]);
    const statusOf = async (id: DynoId | undefined): Promise<number | null> => {
      const page = id === undefined ? null : frontPageOf(agent, id);
      return page && (await frontPageStatus(page, signal));
    };
    let status: number | null = null;
    let oldStatus: number | null = null;
    try {
      await pause(afterMs, signal);
      const ofOld = statusOf(old).catch(() => null);
      status = await statusOf(dyno);
      if (status !== null && !isGoodAnswer(status)) oldStatus = await ofOld;
    } finally {
      if (!closing.aborted)
        loop.dispatch({ tag: 'dyno', dyno, event: { tag: 'answered', status, oldStatus } });
    }
  };
  loop.perform('dyno', ({ life, effect }) => {
    if (effect.tag === 'probe') tasks.run('run health check', () => probe(life, effect));
    else if (effect.tag === 'ask') tasks.run('ask new dyno', () => ask(life, effect));
    else if (effect.tag !== 'saveHealth') dynos.perform(life, effect);
    else if (effect.isHealthy) {
      unproven.delete(life.dyno);
      dynos.onUp(life.dyno);
    } else unproven.add(life.dyno);
    if (effect.tag === 'saveHealth') tasks.run("save a dyno's health", () => unproven.saved());
  });
  loop.perform('removeDyno', ({ dyno }) => {
    prober.forget(dyno);
    unproven.delete(dyno);
    dynos.remove(dyno);
  });
  const keepImage = runtime.kind === 'docker' ? keepStandbyImages(agent, dynos) : null;
  loop.perform('warm', ({ slot }) => {
    dynos.warm(slot);
    keepImage?.(slot);
  });
  return unproven;
}
