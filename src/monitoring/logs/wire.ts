import { decode, encode } from '@ipld/dag-cbor';
import type { AppId, PeerId } from '../../ids.ts';
import type { LogLine } from './line.ts';

/** The target batch size. Gossip rejects messages over 16 KiB. A single line is always below both limits. */
export const BATCH_BYTES_MAX = 12 * 1024;

/** Consecutive lines of one app made by one peer during one run of its agent. */
export type LogBatch = {
  readonly boot: number;
  /** The sequence number of the first line. The rest are consecutive. */ readonly seq: number;
  readonly lines: readonly WireLine[];
};

export type WireLine = readonly [timeUs: number, source: LogLine['source'], process: string, text: string];

export function toWireLine(line: LogLine): WireLine {
  return [line.timeUs, line.source, line.process, line.text];
}

export function fromWireLine(line: WireLine, app: AppId, peer: PeerId, seq: number): LogLine {
  const [timeUs, source, process, text] = line;
  return { app, timeUs, source, process, text, peer, seq };
}

/** An upper bound on a line's size in a batch. CBOR stores text as plain UTF-8, without escapes. */
export function wireBytes(line: LogLine): number {
  return Buffer.byteLength(line.text) + Buffer.byteLength(line.process) + 32;
}

export function encodeBatch(batch: LogBatch): Uint8Array {
  return encode({ v: 1, boot: batch.boot, seq: batch.seq, lines: batch.lines });
}

/** Returns null for an invalid batch, since gossip is untrusted. Ignores extra fields from newer peers. */
export function parseBatch(bytes: Uint8Array): LogBatch | null {
  const { v, boot, seq, lines } = gossipFields(bytes);
  if (v !== 1 || !isCount(boot) || !isCount(seq) || !Array.isArray(lines)) return null;
  return lines.every(isWireLine) ? { boot, seq, lines } : null;
}

/** The unchecked fields of a gossip message. A malformed one has none. */
export function gossipFields(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = decode(bytes);
    return isRecord(value) ? value : {};
  } catch {
    return {};
  }
}

export function isWireLine(value: unknown): value is WireLine {
  if (!Array.isArray(value) || value.length < 4) return false;
  const [timeUs, source, process, text] = value as readonly unknown[];
  const isKnownSource = source === 'app' || source === 'heroku';
  return isCount(timeUs) && isKnownSource && typeof process === 'string' && typeof text === 'string';
}

/** Parses `[seq, ...WireLine]`, as used in log exchanges and older agents' files. Returns null if it is malformed. */
export function parseNumberedLine(value: unknown, app: AppId, peer: PeerId): LogLine | null {
  if (!Array.isArray(value)) return null;
  const [seq, ...line] = value as readonly unknown[];
  return isCount(seq) && isWireLine(line) ? fromWireLine(line, app, peer, seq) : null;
}

export function toNumberedLine(line: LogLine): readonly [seq: number, ...WireLine] {
  return [line.seq, ...toWireLine(line)];
}

export function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
