import { CODES, type HCode } from '../../lib/reports/router-codes.ts';

export const PAGE_VARS = ['MAINTENANCE_PAGE_URL', 'ERROR_PAGE_URL'] as const;
export type PageVar = (typeof PAGE_VARS)[number];

/** `body` holds the page's bytes as latin1, so any encoding passes unchanged. */
export type CustomPage = { readonly type: string; readonly body: string };
export type AppPages = { readonly [Name in PageVar]?: CustomPage };
/** Pages by app id. They are large and rarely change, so they travel apart from the route table. */
export type PageTable = Readonly<Record<string, AppPages>>;

/** The app's replacement for the router's page. A client's mistake keeps the page that explains it. */
export function customPageFor(pages: AppPages | undefined, code: HCode): CustomPage | undefined {
  if (code === 'H80') return pages?.MAINTENANCE_PAGE_URL;
  return CODES[code].status >= 500 && code !== 'H81' ? pages?.ERROR_PAGE_URL : undefined;
}

/** Keeps a page's relative links working under the app's hostname. The URL's login and query stay secret. */
export function withBase(html: string, source: URL): string {
  const isUtf16 = html.startsWith('\u00FF\u00FE') || html.startsWith('\u00FE\u00FF');
  if (isUtf16 || /<base\s/i.test(html)) return html;
  const folder = `${source.origin}${new URL('.', source).pathname}`
    .replaceAll('&', '&amp;')
    .replaceAll('"', '%22');
  // A tag before the doctype or byte order mark would change how browsers read the page.
  const before =
    /<head(\s[^<>]*)?>/i.exec(html) ?? /<!doctype[^<>]*>/i.exec(html) ?? /^\u00EF\u00BB\u00BF/.exec(html);
  const at = before === null ? 0 : before.index + before[0].length;
  return `${html.slice(0, at)}<base href="${folder}">${html.slice(at)}`;
}
