/*
 * The router's log lines on their way to the agent, which stores their bytes without decoding them.
 *
 * A batch is one line of UTF-8: `PACKED`, then fields that each end with a tab. A field that starts with `HEADING`
 * holds "TIME_US APP" for the texts after it. Every other field is one text. The router has passed it through
 * `visibleText`, so it has no control characters, and it fits in `LINE_BYTES_MAX`.
 */
import type { AppId } from '../../ids.ts';

/** `#`, which never starts a JSON line. */
export const PACKED = 35;
export const HEADING = 1;
export const FIELD_END = 9;

export class PackedLine {
  readonly source = 'heroku';
  readonly process = 'router';
  readonly app: AppId;
  readonly timeUs: number;
  readonly batch: Buffer;
  readonly start: number;
  readonly end: number;

  constructor(app: AppId, timeUs: number, batch: Buffer, start: number, end: number) {
    this.app = app;
    this.timeUs = timeUs;
    this.batch = batch;
    this.start = start;
    this.end = end;
  }

  get text(): string {
    return this.batch.toString('utf8', this.start, this.end);
  }
}

/** The lines point into `batch`. */
export function unpackLines(batch: Buffer): readonly PackedLine[] {
  const lines: PackedLine[] = [];
  let app = '';
  let timeUs = 0;
  for (let start = 1, end = batch.indexOf(FIELD_END); end !== -1; end = batch.indexOf(FIELD_END, start)) {
    if (batch[start] === HEADING) {
      const heading = batch.toString('utf8', start + 1, end);
      const space = heading.indexOf(' ');
      timeUs = Number(heading.slice(0, space));
      // Looking up the same string again is faster than looking up an equal one.
      if (heading.length - space - 1 !== app.length || !heading.endsWith(app)) app = heading.slice(space + 1);
    } else lines.push(new PackedLine(app as AppId, timeUs, batch, start, end));
    start = end + 1;
  }
  return lines;
}
