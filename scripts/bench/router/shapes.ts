/** One kind of traffic. All shapes have 64 requests in flight. */
export type Shape = {
  readonly title: string;
  /** `https` is HTTP/1.1 over TLS, and `h2` is HTTP/2 over TLS. */
  readonly protocol: 'http' | 'https' | 'h2';
  readonly path: string;
  readonly isPost: boolean;
};

export const PAGE_BYTES = 32 * 1024;
export const POST_BYTES = 1024;

/** The only response that is large enough to be compressed. */
export const PAGE: Shape = {
  title: 'GET of a 32 KB static file',
  protocol: 'http',
  path: '/page.html',
  isPost: false,
};

/** Marked as private, so the router cannot keep its compressed form. */
export const FRESH_PAGE: Shape = {
  ...PAGE,
  title: 'GET of a 32 KB page',
  path: '/private.html',
};

export const SHAPES: readonly Shape[] = [
  { title: 'GET', protocol: 'http', path: '/', isPost: false },
  { title: 'HTTPS GET', protocol: 'https', path: '/', isPost: false },
  { title: 'HTTP/2 GET', protocol: 'h2', path: '/', isPost: false },
  FRESH_PAGE,
  { title: 'POST', protocol: 'http', path: '/', isPost: true },
  { title: 'HTTP/2 POST', protocol: 'h2', path: '/', isPost: true },
];

/** What a browser sends besides `Host`. */
export const BROWSER_HEADERS: readonly string[] = [
  'User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0',
  'Accept: text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8',
  'Accept-Language: en-GB,en;q=0.5',
  'Accept-Encoding: gzip, deflate, br, zstd',
  'Referer: https://shop.example.com/products/42',
  'Cookie: session=4f1c9a7be2d84c0f9b35d6a1e87c20d3; theme=dark',
  'Upgrade-Insecure-Requests: 1',
  'Sec-Fetch-Dest: document',
  'Sec-Fetch-Mode: navigate',
  'Sec-Fetch-Site: same-origin',
];
