import { serverKind } from '../../../src/lib/databases/engines.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { HostRuntime } from '../../../src/deploys/stack/runtime-types.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { BuilderOptions } from './builder-options.ts';

const STACK_HOURS = 6;
const ADDONS_MS = 15 * 60_000;
const LOOK_MS = 1_000;
/** Proxies close a silent connection. */
const REMIND_MS = 30_000;

type Step = Pick<HostRuntime, 'message' | 'progress'>;

/** Whether an app's first deploy would come before its database, whose server starts only after the stack is ready. */
export function awaitsDatabase(app: App | undefined): boolean {
  if (app === undefined || app.recent.slugs.length > 0) return false;
  return app.addons
    .values()
    .some(({ state, service }) => state === 'provisioning' && serverKind(service) !== null);
}

/** Holds a build until its host has the stack, or none will come, and then until the app has its add-ons. */
export async function awaitStack(
  { awaited = () => null, localPeer }: Pick<BuilderOptions, 'awaited' | 'localPeer'>,
  app: AppId,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const lacksStack = awaited() !== null;
  if (lacksStack)
    print('-----> Waiting for the stack, the base image for builds. A new cluster builds it once');
  if (!(await follow(awaited, STACK_HOURS * 3_600_000, print, signal)))
    throw new PlatformError('build_failed', `the stack is not ready after ${STACK_HOURS} hours`, {
      hint: 'See `kith stack`',
    });
  // A database has waited for the stack too. Without its URL, the release command or the first dyno would fail.
  const addon = (): Step | null => {
    const owner = localPeer.view().apps.get(app);
    if (!lacksStack && !awaitsDatabase(owner)) return null;
    const found = owner?.addons.values().find(({ state }) => state === 'provisioning');
    return found === undefined ? null : { message: `Waiting for the add-on ${found.name}` };
  };
  if (!(await follow(addon, ADDONS_MS, print, signal)))
    print(' !     The add-on is still not ready. Building without it');
}

/** Prints the first step in full and later ones in short, until there is none. @returns false if that takes too long */
async function follow(
  progress: () => Step | null,
  withinMs: number,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = performance.now() + withinMs;
  let shown = { phase: '', at: 0 };
  for (let step = progress(); step !== null; step = progress()) {
    const at = performance.now();
    if (at > deadline) return false;
    // A new number alone waits for the next reminder.
    const phase: string = step.progress?.replaceAll(/\d+/g, '#') ?? (shown.phase || step.message);
    if (phase !== shown.phase || at - shown.at > REMIND_MS) {
      print(`       ${shown.phase === '' ? step.message : (step.progress ?? 'still waiting')}`);
      shown = { phase, at };
    }
    await pause(LOOK_MS, signal);
    signal.throwIfAborted();
  }
  return true;
}
