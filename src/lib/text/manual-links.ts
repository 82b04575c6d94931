/* The manual's files go by their paths in the repository, such as `docs/README.md`. Its links work as on GitHub. */

export const CONTENTS_PAGE = 'docs/README.md';
/** The pages outside docs/ that the manual links to. */
export const TOP_PAGES = [
  'ARCHITECTURE.md',
  'BENCHMARKS.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'README.md',
  'SECURITY.md',
];

export type ManualLink = { readonly path: string; readonly anchor: string };

/** Code comes first, because it may contain text that looks like a link. */
const CODE_OR_LINK = /^```[^]*?^```|`[^`\n]*`|\[((?:`[^`\n]*`|[^[\]`])*)\]\(([^)\s]+)\)/gm;

/** The agent serves these files without a token, so no other path may pass. */
export function isInManual(path: string): boolean {
  return TOP_PAGES.includes(path) || /^docs(?:\/[\w-]+)+\.(?:md|png|svg|json)$/.test(path);
}

/** Where a link on `page` leads. Null for a link to the web. */
export function resolveLink(page: string, target: string): ManualLink | null {
  if (/^[a-z]+:/.test(target)) return null;
  const { pathname, hash } = new URL(target, `file:///${page}`);
  return { path: pathname.slice(1), anchor: hash.slice(1) };
}

/** Replaces each relative link in the Markdown of `page`, unless `replace` returns null. */
export function replaceLinks(
  page: string,
  markdown: string,
  replace: (label: string, link: ManualLink) => string | null,
): string {
  return markdown.replace(CODE_OR_LINK, (whole, label: string, target: string | undefined) => {
    const link = target === undefined ? null : resolveLink(page, target);
    return (link && replace(label, link)) ?? whole;
  });
}

export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .trim()
    .replaceAll(' ', '-');
}
