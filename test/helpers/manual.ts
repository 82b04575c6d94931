import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Lexer, walkTokens, type MarkedToken } from 'marked';
import { anchorOf, resolveLink } from '../../src/lib/text/manual-links.ts';

const parsed = new Map<string, MarkedToken[]>();

/** All parts of a page, as the dashboard parses it. */
function tokensOf(file: string): MarkedToken[] {
  const tokens = parsed.get(file) ?? [];
  if (!parsed.has(file))
    void walkTokens(Lexer.lex(readFileSync(file, 'utf8')), (token) => void tokens.push(token as MarkedToken));
  parsed.set(file, tokens);
  return tokens;
}

/** Whether a link on `page` names a file that `root` lacks, or a heading that the file lacks. */
export function isBroken(root: string, target: string, page = ''): boolean {
  const link = resolveLink(page, target);
  if (link === null) return false;
  const file = join(root, link.path);
  if (!existsSync(file)) return true;
  return (
    link.anchor !== '' &&
    !tokensOf(file).some((token) => token.type === 'heading' && anchorOf(token.text) === link.anchor)
  );
}

export function brokenLinks(root: string, pages: readonly string[]): string[] {
  return pages.flatMap((page) =>
    tokensOf(join(root, page))
      .flatMap((token) => {
        if (token.type === 'html') return token.text.match(/(?<= src=")[^"]+/g) ?? [];
        return token.type === 'link' || token.type === 'image' ? token.href : [];
      })
      .filter((target) => isBroken(root, target, page))
      .map((target) => `${page}: ${target}`),
  );
}

/** The pages that the messages in these files name. A title, as in `"Limits" in`, becomes the anchor. */
export function namedPages(root: string, files: readonly string[]): string[] {
  const named = /(?:"([^"\\\n]{1,80})\\?" in \\?`kith help )?(?<=\w )(docs\/[\w/-]+\.md)/g;
  return files
    .flatMap((file) => [...readFileSync(join(root, file), 'utf8').matchAll(named)])
    .map(([, title = '', page]) => `${page}#${anchorOf(title)}`);
}
