import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

type Manifest = { readonly name: string; readonly version: string; readonly license?: string };

/** The notices that must accompany bundled libraries. @param modules the paths of all files in the bundles */
export function licencesOf(modules: readonly string[]): string {
  const folders = modules.flatMap((path) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  return [...new Set([...new Set(folders)].map(noticeOf))].toSorted().join('\n\n');
}

function noticeOf(folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  const { name, version, license = 'see below' } = JSON.parse(read('package.json')) as Manifest;
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((file) => file.isFile() && /^(?:licen[cs]e|notice|copying)/i.test(file.name))
    .map((file) => read(file.name).trim());
  return [`==== ${name} ${version} (${license})`, ...texts].join('\n\n');
}
