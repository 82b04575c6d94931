import { posix } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createGunzip } from 'node:zlib';
import { readTar } from '../../../../../src/deploys/builds/read-tar.ts';
import { messageOf } from '../../../../../src/errors.ts';
import type { SourceCode } from '../source.ts';

/** `version` is null if the app names no exact one. */
export type WantedRuby = { readonly engine: string; readonly version: string | null };

export type RubyFiles =
  | { readonly tag: 'read'; readonly files: ReadonlyMap<string, string> }
  | { readonly tag: 'unreadable'; readonly reasons: readonly string[] };

const FILES: readonly string[] = ['Gemfile', 'Gemfile.lock', '.ruby-version', '.tool-versions', 'Dockerfile'];
const FILE_BYTES_MAX = 1024 ** 2;

/** The files that decide an app's Ruby, from the first source archive that can be read. */
export async function readRubyFiles(forms: readonly SourceCode[]): Promise<RubyFiles> {
  const reasons = new Set<string>();
  for (const code of forms) {
    if (code.kind !== 'source') continue;
    try {
      return { tag: 'read', files: await rubyFiles(await code.open()) };
    } catch (error) {
      reasons.add(messageOf(error));
    }
  }
  return { tag: 'unreadable', reasons: [...reasons] };
}

export function parseWantedRuby(files: ReadonlyMap<string, string>): WantedRuby {
  const read = (name: string): string => files.get(name) ?? '';
  const lines = [
    /^\s*ruby[ \t(]+([^#\n]*)/m.exec(read('Gemfile'))?.[1],
    /^RUBY VERSION\s+ruby (.*)/m.exec(read('Gemfile.lock'))?.[1],
    read('.ruby-version').trim(),
    /^ruby[ \t]+(\S+)/m.exec(read('.tool-versions'))?.[1],
  ].map((line) => line ?? '');
  const exact = /^(?:["']=? *|ruby-)?(\d+\.\d+(?:\.\d+)?)|^["']~> *(\d+\.\d+)\.\d/;
  const [found] = lines.map((line) => exact.exec(line)).filter((match) => match !== null);
  return {
    engine: /jruby|truffleruby/.exec(lines.join())?.[0] ?? 'ruby',
    version: found?.[1] ?? found?.[2] ?? null,
  };
}

async function rubyFiles(archive: AsyncIterable<Uint8Array>): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const tops = new Set<string>();
  // Errors reach the reader of the last stream.
  const tar = pipeline(Readable.from(archive), createGunzip(), () => {});
  for await (const { path, type, bytes, content } of readTar(tar)) {
    if (type !== 'file') continue;
    const name = posix.normalize(path);
    tops.add(name.slice(0, name.indexOf('/') + 1));
    if (FILES.includes(posix.basename(name)) && bytes <= FILE_BYTES_MAX) files.set(name, await text(content));
  }
  // An archive from a git host has one folder at its top.
  const [top = ''] = tops.size === 1 ? tops : [];
  return new Map([...files].map(([name, content]) => [name.slice(top.length), content]));
}
