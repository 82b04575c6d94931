import { colouredText, hasControls } from '../../lib/text/visible-text.ts';
import type { LogLine } from './line.ts';
import { formatLogLine } from './format.ts';

/** A client's position in an app's merged log: the latest line sent to it, ordered by (time, peer, seq). */
export type LogCursor = { readonly timeUs: number; readonly peer: string; readonly seq: number };

// Every event carries a peer id, so keep it short. The last 8 characters easily distinguish a cluster's peers.
const PEER_CHARS = 8;

export function parseCursor(text: string | undefined): LogCursor | null {
  const [, timeUs, peer = '', seq] =
    /^(\d{1,16})-([A-Za-z0-9]{1,8})-(\d{1,15})(?:$|\.)/.exec(text ?? '') ?? [];
  return timeUs === undefined ? null : { timeUs: Number(timeUs), peer, seq: Number(seq) };
}

/** Whether a client that got as far as `cursor` has yet to see the line. */
export function isAfter(line: LogLine, cursor: LogCursor | null): boolean {
  return cursor === null || compare(cursorOf(line), cursor) > 0;
}

/** Never moves back, so that a late line does not cause newer lines to be sent again. */
export function laterCursor(cursor: LogCursor | null, line: LogLine): LogCursor {
  return cursor === null || isAfter(line, cursor) ? cursorOf(line) : cursor;
}

export function cursorText({ timeUs, peer, seq }: LogCursor): string {
  // V8 caches the text of an interpolated number in the old generation, which a flood would fill.
  return `${JSON.stringify(timeUs)}-${peer}-${JSON.stringify(seq)}`;
}

export function shortPeer(peer: string): string {
  return peer.slice(-PEER_CHARS);
}

/** A line as a Server-Sent Event. */
export function lineEvent(line: LogLine, id: string): string {
  const text = formatLogLine(line);
  const data = hasControls(line.text) || hasControls(line.process) ? dataOf(text) : `data: ${text}`;
  return `id: ${id}\n${data}\n\n`;
}

/** Reports lost lines to a tail, in Heroku's wording. */
export function gapEvent(dropped: number, sinceUs: number, nowUs: number): string {
  const since = new Date(sinceUs / 1_000).toISOString();
  const text = `Error L11 (Tail buffer overflow) -> This tail session dropped ${dropped} messages since ${since}.`;
  return notice(text, nowUs);
}

/** Reports that a backlog lacks one peer's lines, so that it does not look complete. */
export function missingEvent(peer: string, nowUs: number): string {
  return notice(`Logs from peer "${peer}" are missing: it did not respond in time`, nowUs);
}

/** The final event when the server closes a tail. */
export function endEvent(why: string, nowUs: number): string {
  return notice(why, nowUs);
}

/** The log lines in these events, without their framing. */
export function plainLines(events: string): string {
  const data = events.split('\n').filter((line) => line.startsWith('data: '));
  return data.map((line) => `${line.slice('data: '.length)}\n`).join('');
}

function notice(text: string, timeUs: number): string {
  return `${dataOf(formatLogLine({ timeUs, source: 'heroku', process: 'logplex', text }))}\n\n`;
}

/**
 * Makes control characters visible, except for colours. A carriage return (from a progress bar, for example) would
 * appear to start a new line, and other clients print escape sequences unfiltered. The original line goes in a `json`
 * field that only Kith's clients read.
 */
function dataOf(text: string): string {
  const whole = text.replace(/[\r\n]+$/, '');
  const shown = colouredText(whole);
  return shown === whole ? `data: ${shown}` : `data: ${shown}\njson: ${JSON.stringify(whole)}`;
}

function cursorOf(line: LogLine): LogCursor {
  return { timeUs: line.timeUs, peer: shortPeer(line.peer), seq: line.seq };
}

function compare(a: LogCursor, b: LogCursor): number {
  return a.timeUs - b.timeUs || (a.peer < b.peer ? -1 : Number(a.peer > b.peer)) || a.seq - b.seq;
}
