import { readFileSync } from 'node:fs';
import { manualFile } from '../../../outside/manual-file.ts';
import { CONTENTS_PAGE, replaceLinks } from '../../../src/lib/text/manual-links.ts';
import { UsageError } from './cli-error.ts';

export function isPageName(name: string): boolean {
  return /^docs(?:\/|$)|\.md(?:#|$)/.test(name);
}

/** A page's Markdown. Its links get full paths, so that `kith help` opens each one as printed. */
export function manualPage(name: string): string {
  const page = /^docs\/?$/.test(name) ? CONTENTS_PAGE : name.replace(/(?:\.md)?(?:#.*)?$/, '.md');
  const file = manualFile(page);
  if (file === null)
    throw new UsageError(`The manual has no page "${page}"`, 'Run `kith help docs` to list its pages');
  return replaceLinks(page, readFileSync(file, 'utf8'), (label, { path, anchor }) => {
    if (path === page) return null;
    const target = path.endsWith('.md') ? path : (manualFile(path) ?? path);
    return `[${label}](${target}${anchor && `#${anchor}`})`;
  });
}
