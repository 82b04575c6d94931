import { onOneLine } from '../../lib/text/visible-text.ts';
import { formatLogTime } from '../../lib/text/log-time.ts';
import type { LogLine } from './line.ts';

/** A message for a log drain: one of the app's lines, or a notice about its log. */
export type LogDrainMessage = Pick<LogLine, 'timeUs' | 'source' | 'process' | 'text'>;

export const DRAIN_CONTENT_TYPE = 'application/logplex-1';

// facility * 8 + severity. The facilities are those that Heroku uses: local7, local3, local0, local5 and syslogd.
const OF_DYNO = 23 * 8 + 6;
const OF_API = 16 * 8 + 5;
const OF_ADDON = 16 * 8 + 6;
const OF_ROUTER = 19 * 8 + 6;
const OF_PLATFORM = 5 * 8 + 5;
const OF_NOTICE = 21 * 8 + 4;

/** The RFC 5424 PRI value, which depends on the message's source. */
export function priorityOf({ source, process }: Pick<LogDrainMessage, 'source' | 'process'>): number {
  if (source === 'heroku') {
    if (process === 'router') return OF_ROUTER;
    return process === 'logplex' ? OF_NOTICE : OF_PLATFORM;
  }
  if (process === 'api') return OF_API;
  // Dynos are called `web.1`; add-ons have no number.
  return process.includes('.') ? OF_DYNO : OF_ADDON;
}

/**
 * Frames a message for a TCP receiver: RFC 5424, prefixed with its length in bytes (RFC 6587 octet counting). The log
 * drain's token replaces the hostname, and there is no structured data.
 */
export function syslogFrame(message: LogDrainMessage, token: string): string {
  return counted(`${headOf(message, token)} - - ${onOneLine(message.text)}\n`);
}

/** Frames a message for an HTTP batch. As in Logplex, the hostname is `host` and one nil field is omitted. */
export function batchFrame(message: LogDrainMessage): string {
  return counted(`${headOf(message, 'host')} - ${onOneLine(message.text)}\n`);
}

/** The notice sent in place of messages that did not fit in the buffer. */
export function overflowNotice(dropped: number, sinceUs: number, nowUs: number): LogDrainMessage {
  const since = formatLogTime(sinceUs);
  const text = `Error L10 (output buffer overflow): ${dropped} messages dropped since ${since}.`;
  return { timeUs: nowUs, source: 'heroku', process: 'logplex', text };
}

/** The app's log line for a receiver whose certificate fails validation. */
export function certificateText(reason: string, uri: string): string {
  return `Error L14 (certificate validation): error="${reason}" uri="${uri}"`;
}

function headOf(message: LogDrainMessage, host: string): string {
  const { timeUs, source, process } = message;
  return `<${priorityOf(message)}>1 ${formatLogTime(timeUs)} ${host} ${source} ${process}`;
}

function counted(frame: string): string {
  return `${Buffer.byteLength(frame)} ${frame}`;
}
