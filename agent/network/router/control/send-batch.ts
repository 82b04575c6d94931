import type { Socket } from 'node:net';
import { descriptorOf } from '../io/socket-internals.ts';
import { isClear, writeNow } from '../io/write-now.ts';

const UNREAD_BYTES_MAX = 1024 * 1024;

/** Whether the agent has so much left to read that log lines must be held back. */
export function isBehind(agent: Socket): boolean {
  return agent.writableLength > UNREAD_BYTES_MAX;
}

/** Sends packed log lines, which the caller may then overwrite. Returns false if the agent is absent or behind. */
export function sendBatch(agent: Socket | null, batch: Buffer): boolean {
  if (agent === null || isBehind(agent)) return false;
  const sent = isClear(agent) ? writeNow(descriptorOf(agent), batch, 0, batch.length) : 0;
  if (sent < batch.length) agent.write(Buffer.from(batch.subarray(sent)));
  return true;
}
