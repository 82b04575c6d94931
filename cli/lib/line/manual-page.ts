import { readFileSync } from 'node:fs';
import { manualFile } from '../../../outside/manual-file.ts';
import { messageOf } from '../../../src/errors.ts';
import { excerptAt } from '../../../src/lib/manual/sections.ts';
import { CONTENTS_PAGE, replaceLinks } from '../../../src/lib/text/manual-links.ts';
import { CliError, UsageError } from './cli-error.ts';

const REINSTALL_HINT = "Check the permissions of Kith's files, or install Kith again";

export function isPageName(name: string): boolean {
  return /^docs(?:\/|$)|\.md(?:#|$)/.test(name) || (name.includes('/') && manualFile(pathOf(name)) !== null);
}

/** A name may leave out `docs/` and `.md`. */
function pathOf(name: string): string {
  const bare = name.replaceAll(/^\.\/|\/$|#.*/g, '');
  if (bare === 'docs') return CONTENTS_PAGE;
  const path = /\.(?:md|json)$/.test(bare) ? bare : `${bare}.md`;
  return manualFile(path) === null && !path.startsWith('docs/') ? `docs/${path}` : path;
}

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (cause) {
    throw unreadableManual(cause);
  }
}

export function unreadableManual(cause: unknown): CliError {
  return new CliError(`Cannot read the manual: ${messageOf(cause)}`, { hint: REINSTALL_HINT, cause });
}

/** A page's Markdown, or the section that `name` has after a `#`. Links get full paths, so that `kith help` opens each one as printed. */
export function manualPage(name: string): string {
  const page = pathOf(name);
  const file = manualFile(page);
  if (file === null)
    throw new UsageError(
      `The manual has no page "${name}"`,
      page === CONTENTS_PAGE
        ? REINSTALL_HINT
        : 'Run `kith help docs` to list its pages, or `kith help --search WORDS`',
    );
  if (page.endsWith('.json')) return read(file);
  const whole = read(file);
  const section = excerptAt(whole, name.split('#')[1] ?? '');
  const text = section === null ? whole : `${section}\nFor the whole page, run \`kith help ${page}\`.\n`;
  return replaceLinks(page, text, (label, { path, anchor }) => {
    if (path === page && section === null) return null;
    const target = path.endsWith('.md') ? path : (manualFile(path) ?? path);
    return `[${label}](${target}${anchor && `#${anchor}`})`;
  });
}
