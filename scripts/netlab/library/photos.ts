/* A made-up photo library. Every name and byte follows from a number, so a comparison needs no second copy. */
import { hash } from 'node:crypto';
import { closeSync, futimesSync, mkdirSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { must, run } from '../../lib/kith.ts';

/** The first `tagged` photos have been edited. */
export type Photos = { readonly count: number; readonly videos: number; readonly tagged: number };

export const PHOTO_BYTES = 320;
export const VIDEO_BYTES = 20e6;
/** Immich spreads its files over 65,536 folders, in two levels. A million fill them like this. */
const PER_FOLDER = 16;
/** A video repeats each block this often, so its backup takes little room. No part of 1 MB occurs twice. */
const BLOCK = { bytes: 4_000, repeats: 250 } as const;
const TAG = Buffer.from('a new tag');
const YEAR_SECONDS = 365 * 86_400;

/** The videos have most of the bytes, so that one reading of them stands out from all the work on names. */
export function planPhotos(count: number): Photos {
  const videoBytes = Math.min(Math.max(count * 10_000, 1e9), 4e9);
  return { count, videos: Math.round(videoBytes / VIDEO_BYTES), tagged: 0 };
}

export function bytesOf({ count, videos }: Photos): number {
  return count * PHOTO_BYTES + videos * VIDEO_BYTES;
}

/** Writes the files, as of last year. */
export async function createPhotos(top: string, photos: Photos): Promise<void> {
  await onAllCores('create', top, photos);
}

/** Throws unless the folder has exactly these names and bytes. */
export async function mustHavePhotos(top: string, photos: Photos): Promise<void> {
  await onAllCores('compare', top, photos);
}

/** Edits a photo in place, and keeps its size. */
export function tagPhoto(top: string, index: number): void {
  const file = openSync(join(top, folderOf(Math.floor(index / PER_FOLDER)), nameOf(index)), 'r+');
  writeSync(file, TAG);
  closeSync(file);
}

async function onAllCores(job: 'create' | 'compare', top: string, photos: Photos): Promise<void> {
  const parts = availableParallelism();
  const work = async (part: number): Promise<unknown> => {
    const args = [import.meta.filename, job, top, JSON.stringify([photos, part, parts])];
    return must(await run(process.execPath, args, { withinMs: 3_600_000 }));
  };
  await Promise.all(Array.from({ length: parts }, (_, part) => work(part)));
}

/** Yields every folder, with what makes the content of each file in it. A null stands for a subfolder. */
function* foldersOf(photos: Photos): Generator<readonly [string, () => Map<string, (() => Buffer) | null>]> {
  const range = (from: number, to: number): number[] =>
    Array.from({ length: to - from }, (_, at) => from + at);
  const count = Math.ceil(photos.count / PER_FOLDER);
  const leaves = Map.groupBy(range(0, count).map(folderOf), (path) => path.slice(0, -3));
  yield ['.', () => new Map([...leaves.keys(), 'videos'].map((name) => [name, null]))];
  for (const [parent, paths] of leaves)
    yield [parent, () => new Map(paths.map((path) => [path.slice(-2), null]))];
  yield ['videos', () => new Map(range(0, photos.videos).map((at) => [`${at}.mp4`, () => videoOf(at)]))];
  for (let folder = 0; folder < count; folder += 1) {
    const indexes = range(folder * PER_FOLDER, Math.min((folder + 1) * PER_FOLDER, photos.count));
    yield [folderOf(folder), () => new Map(indexes.map((at) => [nameOf(at), () => photoOf(at, photos)]))];
  }
}

function folderOf(folder: number): string {
  return [folder >> 8, folder & 255].map((part) => part.toString(16).padStart(2, '0')).join('/');
}

function nameOf(index: number): string {
  return `${hash('md5', `${index}`).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}.jpg`;
}

function photoOf(index: number, { tagged }: Photos): Buffer {
  const content = noise(`photo ${index}`, PHOTO_BYTES);
  if (index < tagged) TAG.copy(content);
  return content;
}

function videoOf(index: number): Buffer {
  const [content, step] = [Buffer.allocUnsafe(VIDEO_BYTES), BLOCK.bytes * BLOCK.repeats];
  for (let at = 0; at < VIDEO_BYTES; at += step)
    content.fill(noise(`video ${index} ${at}`, BLOCK.bytes), at, at + step);
  return content;
}

function noise(seed: string, outputLength: number): Buffer {
  return hash('shake128', seed, { outputEncoding: 'buffer', outputLength });
}

function create(folder: string, entries: ReadonlyMap<string, (() => Buffer) | null>): void {
  const lastYear = Date.now() / 1_000 - YEAR_SECONDS;
  mkdirSync(folder, { recursive: true });
  for (const [name, content] of entries) {
    if (content === null) continue;
    const file = openSync(`${folder}/${name}`, 'wx');
    writeSync(file, content());
    futimesSync(file, lastYear, lastYear);
    closeSync(file);
  }
}

function compare(folder: string, entries: ReadonlyMap<string, (() => Buffer) | null>): void {
  const [odd] = new Set(readdirSync(folder)).symmetricDifference(entries);
  if (odd !== undefined)
    throw new Error(`${folder} ${entries.has(odd) ? 'lacks' : 'should not have'} "${odd}"`);
  for (const [name, content] of entries)
    if (content !== null && !readFileSync(`${folder}/${name}`).equals(content()))
      throw new Error(`${folder}/${name} has the wrong contents`);
}

if (import.meta.main) {
  const [, , job, top = '', json = ''] = process.argv;
  const [photos, part, parts] = JSON.parse(json) as [Photos, number, number];
  let turn = 0;
  for (const [folder, entries] of foldersOf(photos))
    if ((turn += 1) % parts === part) (job === 'create' ? create : compare)(join(top, folder), entries());
}
