import { setTimeout as sleep } from 'node:timers/promises';
import type { StacksResource } from '../../../src/api/hosts/kith-stack.ts';
import type { HostRuntime } from '../../../src/deploys/stack/runtime-types.ts';
import { mergeRuntimes } from '../../../src/deploys/stack/merge-runtimes.ts';
import type { Client } from '../api/client.ts';
import { poll } from '../api/poll.ts';
import { ApiError } from '../line/cli-error.ts';
import type { Screen } from '../print/screen.ts';

const LOOK_MS = 1_000;
const RESTART_LOOK_MS = 250;
export const WAIT_HOURS = 6;
/** An agent restarts when it switches to containers. */
export const SILENCE_MS = 5 * 60_000;

export function printRuntimes(screen: Screen, hosts: readonly HostRuntime[] = []): void {
  for (const { message } of mergeRuntimes(hosts)) screen.line(message);
  for (const hint of new Set(hosts.flatMap((host) => host.hint ?? [])))
    screen.line(`  ${screen.paint.dim(hint)}`);
}

/**
 * Waits for hosts that are about to restart their agents, which would end a sign-in link, an install or a push.
 * After a few minutes it returns anyway, and the hosts' messages tell what is still going on.
 * @param only the one host to wait for
 */
export async function afterRestarts(
  api: Client,
  screen: Pick<Screen, 'progress'>,
  first: StacksResource,
  only?: string,
): Promise<StacksResource> {
  const names = first.hosts
    .filter(({ name, restarts }) => restarts && name === (only ?? name))
    .map(({ name }) => name);
  if (names.length === 0) return first;
  // A host is not listed while it restarts.
  const isOver = ({ hosts }: StacksResource): boolean =>
    names.every((name) => hosts.some((host) => host.name === name && !host.restarts));
  const wait = async (): Promise<StacksResource> => {
    const deadline = performance.now() + SILENCE_MS;
    let found = first;
    while (!isOver(found) && performance.now() < deadline) {
      await sleep(RESTART_LOOK_MS);
      found = (await api.get('/kith/stacks').catch(() => null)) ?? found;
    }
    return found;
  };
  const outcome = (found: StacksResource): string => {
    const hosts = found.hosts.filter(({ name }) => names.includes(name));
    return isOver(found)
      ? [...new Set(hosts.map(({ runtime }) => runtime))].join(', ')
      : 'continues in the background';
  };
  return await screen.progress('Preparing the runtime for dynos', wait, outcome);
}

/** Whether builds and new database servers must wait for the cluster's first stack. */
export async function isStackAwaited(api: Client): Promise<boolean> {
  // The command itself reports a caller or an agent that cannot ask.
  const found = await api.get('/kith/stacks').catch(() => null);
  return found?.awaited != null;
}

/**
 * Shows the progress until no host waits for a stack.
 * @param which `first` follows `isStackAwaited`, and leaves out further stacks
 */
export function awaitStacks(
  api: Client,
  screen: Screen,
  which: 'first' | 'all' = 'all',
): Promise<StacksResource> {
  let answeredAt = which === 'first' ? performance.now() : -Infinity;
  let shown = '';
  /** A host is not listed while it restarts. */
  const pendingAt = new Map<string, number>();
  const look = async (): Promise<StacksResource | null> => {
    const found = await api.get('/kith/stacks').catch((error: unknown) => {
      if ((error instanceof ApiError && error.status < 500) || performance.now() - answeredAt > SILENCE_MS)
        throw error;
      return null;
    });
    if (found === null) return null;
    answeredAt = performance.now();
    const isOver = which === 'first' && found.awaited === null;
    for (const { name, state } of found.hosts)
      pendingAt.set(name, state === 'pending' && !isOver ? answeredAt : -Infinity);
    const pending = mergeRuntimes(found.hosts).find(({ state }) => state === 'pending');
    if (pending === undefined || isOver)
      return pendingAt.values().some((at) => answeredAt - at < SILENCE_MS) ? null : found;
    if (pending.message !== shown) screen.note(pending.message);
    shown = pending.message;
    return null;
  };
  return poll(look, {
    everyMs: LOOK_MS,
    withinMs: WAIT_HOURS * 3_600_000,
    lateMessage: `The stack is not ready after ${WAIT_HOURS} hours`,
    hint: 'See `kith doctor`',
  });
}
