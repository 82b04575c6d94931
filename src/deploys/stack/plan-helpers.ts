/*
 * How a new cluster runs ready-made images before it has a stack. Such an app takes nothing from the stack. Only Kith's
 * helper containers need a few of its programs, which agent/lib/docker/toolbox.ts can also cut from a smaller image.
 *
 * 1. Each host makes a helper image, which is Debian's base image with `ip` (agent/deploys/stack/helper-image.ts). That takes the
 *    first steps of the stack's build, so a host without internet access or disk space stays on processes.
 * 2. The agent has no dynos yet, and restarts with containers (agent/boot/stacks/follow-helpers.ts). The installer waits.
 * 3. Builds, database servers and slugs wait for the stack (host-runtimes.ts).
 * 4. The finished stack takes over the helper image's name, so nothing restarts.
 * 5. If no stack will come and no app is an image, the host returns to processes, where it can build.
 */
import type { View } from '../../ledger/view.ts';
import { NEWEST_STACK, STACKS } from '../../stacks.ts';
import { hasImage } from './default-stack.ts';
import { hostStack, type StackHost } from './host-stack.ts';
import {
  builderOf,
  canUseDocker,
  missingStack,
  neededStack,
  ordersContainers,
  runsContainers,
  runsOnlyImages,
  type OrderHost,
  type OrderPeer,
} from './stack-order.ts';
import { isScratchApp } from '../../lib/names/scratch-app.ts';

/** Both `enter` and `leave` end with a restart of the agent. */
export type HelperPlan = 'enter' | 'stay' | 'leave' | 'none';

export function planHelpers(view: View, peers: readonly OrderPeer[], host: OrderHost): HelperPlan {
  const isUseful = (): boolean => expectsStack(view, peers, host.arch) || hasImageApps(view);
  if (runsOnlyImages(host)) return isUseful() ? 'stay' : 'leave';
  if (runsContainers(host) || !canUseDocker(host) || !allowsHelpers(view)) return 'none';
  return isUseful() ? 'enter' : 'none';
}

/** Whether a starting agent uses its helper image. After `enter`, it must find that or a stack, or it would restart for ever. */
export function planOpening(
  view: View,
  hasHelpers: boolean,
  found: StackHost,
): { readonly host: StackHost; readonly opensWithHelpers: boolean } {
  if (!hasHelpers || !(found.usesDocker || allowsHelpers(view)))
    return { host: found, opensWithHelpers: false };
  // An earlier installation may have left the newest stack in the Engine, but builds need it as a blob.
  const present = found.present.filter(
    (stack) => stack !== NEWEST_STACK || hasImage(view, found.arch, stack),
  );
  const host = { ...found, present, usesDocker: true };
  return { host, opensWithHelpers: !present.includes(hostStack(view, host)) };
}

/** Apps that run as processes need the whole stack to move. A site may get such apps, or a stack, from its office. */
function allowsHelpers(view: View): boolean {
  if (!ordersContainers(view) || neededStack(view) !== NEWEST_STACK) return false;
  return (
    view.sites?.links.values().some(({ side, purpose }) => side === 'site' && purpose === 'apps') !== true
  );
}

/** Whether the agent is about to restart for its plan. Nobody waits for a second attempt at the image. */
export function restartsSoon(view: View, peers: readonly OrderPeer[], host: OrderHost): boolean {
  const plan = planHelpers(view, peers, host);
  return plan === 'leave' || (plan === 'enter' && host.docker?.helpersFailedFor !== view.stackOrder?.id);
}

function expectsStack(view: View, peers: readonly OrderPeer[], arch: string): boolean {
  if (STACKS.some((stack) => hasImage(view, arch, stack))) return true;
  return missingStack(view, arch) !== undefined && builderOf(view, peers, arch) !== undefined;
}

/** A destroyed app counts, because it can be restored. */
function hasImageApps({ apps }: View): boolean {
  return apps
    .values()
    .some(({ id, recent }) => !isScratchApp(id) && recent.slugs.some(({ slug }) => slug.format === 'image'));
}
