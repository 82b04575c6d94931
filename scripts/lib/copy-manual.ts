import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isInManual, replaceLinks } from '../../src/lib/text/manual-links.ts';

/**
 * The manual goes into `dist/`, because older versions of `kith upgrade` install no other folder of a package.
 * A package has no source files, so links to them become plain text.
 */
export function copyManual(root: string, dist: string): void {
  for (const file of globSync(['*.md', 'docs/**'], { cwd: root }).filter(isInManual)) {
    const copy = join(dist, file);
    cpSync(join(root, file), copy);
    if (file.endsWith('.md')) writeFileSync(copy, withoutSourceLinks(file, readFileSync(copy, 'utf8')));
  }
}

function withoutSourceLinks(page: string, markdown: string): string {
  return replaceLinks(page, markdown, (label, { path }) => {
    if (isInManual(path)) return null;
    return label.includes(path) ? label : `${label} (\`${path}\` in Kith's source)`;
  });
}
