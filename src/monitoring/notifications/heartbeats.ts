/*
 * A heartbeat tells an outside monitor that some host is up. Each peer decides from its own view who sends it, so a
 * split has one sender on each side. An extra request does no harm, and nothing is written to the ledger.
 */
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';
import { alarmSender } from './senders.ts';

/** Uptime Kuma expects a request every 60 seconds by default. */
export const HEARTBEAT_MS = 50_000;
/** Healthchecks.io ignores more than five requests in a minute. */
const ROUTES_MAX = 3;

/** A rehearsal or a removed host must stay silent, because its requests would hide the real cluster's death. */
export function sendsHeartbeats(view: View, statuses: readonly PeerStatus[], self: PeerId): boolean {
  return !isRehearsal(view) && view.members.get(self)?.state === 'member' && alarmSender(statuses) === self;
}

/** The hosts to try for one beat. It starts with the one that was tried last, so each gets its turn while all fail. */
export function heartbeatRoutes(senders: readonly PeerId[], last: PeerId | undefined): readonly PeerId[] {
  const start = last === undefined ? 0 : Math.max(0, senders.indexOf(last));
  return [...senders.slice(start), ...senders.slice(0, start)].slice(0, ROUTES_MAX);
}
