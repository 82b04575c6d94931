/* A lane holds an app's lines of one source and process type, such as `heroku.router`. A segment is one of its files. */
import type { LogFilter } from './line.ts';
import { emptyExtent, type Extent, type Origin } from './rows.ts';

/** For process types that cannot be part of a file's name, and for those of an app with too many. */
export const OTHER_LANE = 'other';
const PACKED_FIELDS = [
  'minUs',
  'maxUs',
  'firstSeq',
  'lastSeq',
  'lines',
  'leftOut',
  'rawBytes',
  'packedBytes',
] as const;
const NAME = /^(\d{1,15})\.(other|(?:app|heroku)\.[\w-]+)\.(?:log|(\d+(?:-\d+){7})\.zst)$/;

export type Segment = Extent & {
  /** Orders all segments of a host by their creation, without a clock. */
  readonly number: number;
  readonly lane: string;
  /** Null while it is plain text. */
  packedBytes: number | null;
};

/** Why a segment was deleted, and the time of its last line. */
export type Cut = { readonly by: 'age' | 'space'; readonly untilUs: number };

export function laneOf({ source, process }: Origin): string {
  const type = typeOf(process);
  return /^[\w-]{1,64}$/.test(type) ? `${source}.${type}` : OTHER_LANE;
}

/** Returns a test of whether a lane may hold lines that match the filter. */
export function lanesFor({ source, process }: LogFilter): (lane: string) => boolean {
  const start = source ?? '';
  const end = process === undefined ? '' : `.${typeOf(process)}`;
  return (lane) => lane === OTHER_LANE || (lane.startsWith(start) && lane.endsWith(end));
}

/** The name of a packed segment says all that a start and a search need to know about it. */
export function segmentName(segment: Segment): string {
  const end =
    segment.packedBytes === null ? 'log' : `${PACKED_FIELDS.map((field) => segment[field]).join('-')}.zst`;
  return `${String(segment.number).padStart(9, '0')}.${segment.lane}.${end}`;
}

export function newSegment(number: number, lane: string): Segment {
  return Object.assign(emptyExtent(), { number, lane, packedBytes: null });
}

/** The extent of a plain segment is left empty. */
export function parseSegmentName(name: string): Segment | null {
  const [, number, lane, fields] = NAME.exec(name) ?? [];
  if (lane === undefined) return null;
  const segment = newSegment(Number(number), lane);
  const values = fields?.split('-');
  if (values !== undefined)
    for (const [index, field] of PACKED_FIELDS.entries()) segment[field] = Number(values[index]);
  return segment;
}

function typeOf(process: string): string {
  return process.split('.', 1)[0] ?? '';
}
