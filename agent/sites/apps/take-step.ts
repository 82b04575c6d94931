import { messageOf, PlatformError } from '../../../src/errors.ts';
import { ORDER_USER, type OrderedCommand } from '../../../src/ledger/ordered-apps/ordered-types.ts';
import type { Setting } from '../../../src/ledger/ordered-apps/setting.ts';
import type { Release, SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { adopted } from '../../../src/sites/apps/adoption.ts';
import { REASON_CHARS_MAX } from '../../../src/sites/apps/apps-part.ts';
import {
  advanced,
  begun,
  earlySettings,
  givenUp,
  recorded,
  released,
  reverted,
  type OrderedApp,
  type Sealer,
} from '../../../src/sites/apps/attempts.ts';
import { markOf } from '../../../src/sites/apps/local-order.ts';
import { windowOf, type AppStep, type OrderStep } from '../../../src/sites/apps/plan-app.ts';
import { msUntilWindow } from '../../../src/sites/apps/switch-window.ts';
import { settingCommands } from '../../../src/sites/apps/write-settings.ts';
import { assertNever } from '../../../src/step.ts';
import { mustSpareData } from '../../lib/spare-data.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { Semaphore } from '../../lib/waiting/semaphore.ts';
import { askOldRelease } from './ask-old-release.ts';
import { bringSlug, mendSlug } from './bring-slug.ts';
import { writeAll, type OrderParts } from './parts.ts';
import { provideAddon, provideVolumes } from './provide-data.ts';
import { spareRestart } from '../../../src/sites/apps/spare-restart.ts';

/** Apps take turns, so that two of them never create the same add-on or server at once. */
export type StepParts = OrderParts & { readonly addonTurns: Semaphore };

/** The clock may be set during the wait for a window. */
const CLOCK_MS = 60_000;
/** After a power cut, the database starts at the same time as the agent. */
const RETRY_MS = 10_000;
const REFUSALS: ReadonlySet<string> = new Set([
  'invalid_params',
  'bad_request',
  'conflict',
  'too_large',
  'not_found',
  'forbidden',
]);

/** Every step may be repeated from its start. */
export async function takeStep(parts: StepParts, step: AppStep, signal: AbortSignal): Promise<void> {
  const save = (command: OrderedCommand): Promise<void> => writeAll(parts, [command], signal);
  switch (step.do) {
    case 'rest':
    case 'hold':
      return;
    case 'write':
      return writeAll(parts, step.commands, signal);
    case 'adopt': {
      const { app, site, order } = step;
      const valueOf = (key: string): string | null => {
        const sealed = app.config.get(key)?.value;
        return sealed == null ? null : parts.localPeer.open(app.id, key, sealed);
      };
      return save(adopted(app, site, order, valueOf));
    }
    case 'stage': {
      const { slug } = await bringSlug(parts, step, signal);
      return save(recorded(step.app, { staged: { mark: markOf(step.order), slug, reason: null } }));
    }
    case 'mend':
      return mendSlug(parts, step, signal);
    case 'begin':
      return save(await begin(parts, step, signal));
    case 'switch':
      return save(await switchOver(parts, step, signal));
    case 'retry': {
      const { localPeer, retryMs = RETRY_MS } = parts;
      await pause(retryMs, signal);
      await untilWindow(step, signal);
      const slug = await sparingData(parts, step, step.slug, signal);
      return save(released(localPeer.view(), latest(parts, step.app), step.order, slug, sealerOf(parts)));
    }
    case 'finish':
      return save(await finish(parts, step.app, step.release, signal));
    case 'revert': {
      const { attempt } = step.app.ordered;
      await applySettings(parts, step.app, attempt?.fallback?.settings ?? [], signal);
      return save(reverted(step.app, attempt?.reason ?? null));
    }
    default:
      return assertNever(step);
  }
}

/** Whether the site has rejected a request, as opposed to being unable to answer it now. */
export function isRefusal(error: unknown): boolean {
  return error instanceof PlatformError && REFUSALS.has(error.code);
}

/** What to record about a step that the site keeps refusing. */
export function afterRefusal(parts: OrderParts, step: AppStep, error: unknown): readonly OrderedCommand[] {
  const reason = messageOf(error).slice(0, REASON_CHARS_MAX);
  if (step.do === 'switch' || step.do === 'retry' || step.do === 'finish')
    return [givenUp(parts.localPeer.view(), latest(parts, step.app), { reason })];
  if (step.do === 'revert') {
    const cause = step.app.ordered.attempt?.reason ?? 'The order was replaced';
    return [reverted(step.app, `${cause.slice(0, REASON_CHARS_MAX)}. A setting was not restored: ${reason}`)];
  }
  // Only `invalid_params` says that no host suits the slug. The step is still retried, because one may join.
  if (step.do !== 'stage' || !(error instanceof PlatformError) || error.code !== 'invalid_params') return [];
  const mark = markOf(step.order);
  return step.app.ordered.staged?.mark === mark
    ? []
    : [recorded(step.app, { staged: { mark, slug: null, reason } })];
}

async function untilWindow(step: Omit<OrderStep, 'do'>, signal: AbortSignal): Promise<void> {
  while (waitMs(step) > 0 && !signal.aborted) await pause(Math.min(waitMs(step), CLOCK_MS), signal);
  signal.throwIfAborted();
}

function waitMs({ app, order }: Omit<OrderStep, 'do'>): number {
  const cron = windowOf(app, order);
  if (cron === null) return 0;
  return msUntilWindow({ cron, zone: new Intl.DateTimeFormat().resolvedOptions().timeZone }, Date.now());
}

async function begin(parts: OrderParts, step: OrderStep, signal: AbortSignal): Promise<OrderedCommand> {
  const { localPeer } = parts;
  const spared = spareRestart(localPeer.view(), latest(parts, step.app), step.order, sealerOf(parts));
  if (spared !== null) return spared;
  do {
    await untilWindow(step, signal);
    // A host may have joined or returned since the slug was staged.
    await bringSlug(parts, step, signal);
    await askOldRelease(parts, latest(parts, step.app), signal);
  } while (waitMs(step) > 0);
  return begun(localPeer.view(), latest(parts, step.app), step.order, sealerOf(parts));
}

async function switchOver(parts: StepParts, step: OrderStep, signal: AbortSignal): Promise<OrderedCommand> {
  const { localPeer, addonTurns } = parts;
  const { app, order } = step;
  // A switch that was held up, as by a power cut, starts again in the next window.
  if (waitMs(step) > 0) return givenUp(localPeer.view(), app, { mark: null, reason: null });
  const sealer = sealerOf(parts);
  for (const addon of order.addons)
    await addonTurns.run(signal, () => provideAddon(parts, step, addon, signal));
  const { slug, hosts } = await bringSlug(parts, step, signal);
  await provideVolumes(parts, step, hosts, signal);
  await applySettings(parts, app, earlySettings(localPeer.view(), app, order, sealer.seal), signal);
  const safe = await sparingData(parts, step, slug, signal);
  return released(localPeer.view(), latest(parts, app), order, safe, sealer);
}

/** Takes a risky postdeploy script out of the slug, so that the decision holds if another host finishes the deploy. */
async function sparingData(
  parts: OrderParts,
  { app, order }: Omit<OrderStep, 'do'>,
  slug: SlugRef,
  signal: AbortSignal,
): Promise<SlugRef> {
  const deploy = {
    app: latest(parts, app),
    slug,
    config: order.config,
    print: postdeployLog(parts, app),
    signal,
  };
  if (slug.setup === undefined || !(await mustSpareData(parts, deploy))) return slug;
  return { ...slug, setup: { ...slug.setup, postdeploy: null } };
}

function postdeployLog({ logs }: OrderParts, { id }: OrderedApp): (text: string) => void {
  return (text) => logs.append({ app: id, source: 'app', process: 'postdeploy', text });
}

async function finish(
  parts: OrderParts,
  app: OrderedApp,
  release: Release,
  signal: AbortSignal,
): Promise<OrderedCommand> {
  await applySettings(parts, app, app.ordered.attempt?.later ?? [], signal);
  const { isReleased, postdeploy } = await parts.releases.finish(
    app.id,
    release.id,
    ORDER_USER,
    postdeployLog(parts, app),
    signal,
  );
  if (!isReleased || postdeploy?.status === null)
    throw new PlatformError('unavailable', 'The postdeploy command could not be run');
  if (postdeploy === null || postdeploy.status === 0) return advanced(app, { stage: 'launching', later: [] });
  const reason = `The postdeploy command exited with status ${postdeploy.status}`;
  return givenUp(parts.localPeer.view(), latest(parts, app), { reason });
}

/** Goes on after a refusal. A later setting may remove its cause, and a way back must get as far as it can. */
async function applySettings(
  parts: OrderParts,
  app: OrderedApp,
  settings: readonly Setting[],
  signal: AbortSignal,
): Promise<void> {
  const refusals: unknown[] = [];
  for (const command of settingCommands(parts.localPeer.view(), latest(parts, app), settings)) {
    try {
      await writeAll(parts, [command], signal);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      refusals.push(error);
    }
  }
  if (refusals.length > 0) throw refusals[0];
}

function sealerOf({ localPeer }: OrderParts): Sealer {
  return { seal: localPeer.seal.bind(localPeer), open: localPeer.open.bind(localPeer) };
}

/** Keeps the record on which the step was planned, so that the ledger drops the step's result if it is outdated. */
function latest({ localPeer }: OrderParts, app: OrderedApp): OrderedApp {
  return { ...(localPeer.view().apps.get(app.id) ?? app), ordered: app.ordered };
}
