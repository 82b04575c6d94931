/*
 * How a stack gets Debian's fixes:
 *
 * 1. A check is due each week with the setting `patch-stacks`, and at once after `kith stack:update`.
 * 2. One host runs `scripts/stack --renew` in the current image (agent/boot/stacks/renew-stack.ts).
 * 3. It records the outcome with `stack.check`, and a changed image with `stack.set`. After a failure, the next host tries.
 *
 * This is not a `stack.order`, because commands wait for an order, and it moves hosts into containers.
 */
import type { PeerId } from '../../ids.ts';
import type { CheckOutcome, Stack } from '../../ledger/cluster/cluster-types.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';
import { archOfKey } from '../../stacks.ts';
import {
  ableHosts,
  builderOf,
  hasStack,
  missingStack,
  type OrderHost,
  type OrderPeer,
} from './stack-order.ts';
import { HOUR_MS, WEEK_MS } from '../../durations.ts';

/** After failures in a row. An offline cluster then tries once a week. */
const RETRY_MS = [HOUR_MS, 6 * HOUR_MS, 24 * HOUR_MS, 48 * HOUR_MS];
/** A date that is further ahead says nothing about the image's age. */
const AHEAD_MS_MAX = 24 * HOUR_MS;
const HOSTS_TRIED_MAX = 3;

export function isRenewalDue(view: View, { check, setAt }: Stack, now: number): boolean {
  if (isRehearsal(view)) return false;
  if (check?.state === 'due') return true;
  if (!view.settings.has('patch-stacks')) return false;
  const ageMs = now - (check?.last?.at ?? setAt);
  return ageMs < -AHEAD_MS_MAX || ageMs >= (RETRY_MS[(check?.failures ?? 0) - 1] ?? WEEK_MS);
}

/** The last host goes on, so the clock that wrote the date also reads it. Hosts with different dates would take turns for ever. */
export function renewerOf(peers: readonly OrderPeer[], stack: Stack): OrderHost | undefined {
  const hosts = renewers(peers, stack);
  const untried = hosts.filter(({ peer }) => stack.check?.tried.includes(peer) !== true);
  return untried.find(({ peer }) => peer === stack.check?.last?.peer) ?? untried[0] ?? hosts[0];
}

/** The images that this host should renew now. An ordered build goes first. */
export function planRenewals(
  view: View,
  peers: readonly OrderPeer[],
  self: PeerId,
  now: number,
): readonly Stack[] {
  return [...view.stacks.values()].filter((stack) => {
    const arch = archOfKey(stack.arch);
    const isBuilding = missingStack(view, arch) !== undefined && builderOf(view, peers, arch) !== undefined;
    return !isBuilding && isRenewalDue(view, stack, now) && renewerOf(peers, stack)?.peer === self;
  });
}

export function failedCheck(
  peers: readonly OrderPeer[],
  stack: Stack,
  self: PeerId,
  cause: string,
): CheckOutcome {
  const tried = [...(stack.check?.tried ?? []), self];
  const isFinal =
    tried.length >= HOSTS_TRIED_MAX || renewers(peers, stack).every(({ peer }) => tried.includes(peer));
  return { tag: 'failed', cause, isFinal };
}

/** Stays the same across a restart, and if a user asks for an update that is under way. */
export function attemptOf({ blob, check }: Stack): string {
  return `${blob}-${check?.attempts ?? 0}`;
}

function renewers(peers: readonly OrderPeer[], { arch }: Stack): readonly OrderHost[] {
  return ableHosts(peers, archOfKey(arch)).filter(hasStack);
}
