import type { HCode } from '../../lib/reports/router-codes.ts';
import type { Rejection } from './http1/http-syntax.ts';

export type ErrorPage = { readonly title: string; readonly text: string };

const APPLICATION_ERROR: ErrorPage = {
  title: 'Application error',
  text: 'An error occurred in the application and your page could not be served. If you are the application owner, check your logs for details.',
};

const PAGES: Partial<Record<HCode, ErrorPage>> = {
  H26: {
    title: 'Bad request',
    text: 'The request body contains a malformed chunk.',
  },
  H80: {
    title: 'Offline for Maintenance',
    text: 'This application is undergoing maintenance right now. Please check back later.',
  },
  H81: {
    title: 'Welcome',
    text: 'This application has no release yet. Push your code to deploy it here.',
  },
};

export const NO_SUCH_APP: ErrorPage = {
  title: 'No such app',
  text: 'No app or domain matches this hostname.',
};

const REFUSALS: Readonly<Record<Rejection['status'], ErrorPage>> = {
  400: {
    title: 'Bad request',
    text: 'Malformed or ambiguous requests are not accepted.',
  },
  405: { title: 'Method not allowed', text: 'This is not a forward proxy.' },
  414: { title: 'URL too long', text: 'The request line is limited to 8,192 bytes.' },
  417: { title: 'Expectation failed', text: 'The only supported Expect value is 100-continue.' },
  431: {
    title: 'Request headers too large',
    text: 'Headers are limited to 64 KiB each and 128 KiB in total. Cookies are a common cause: clear the cookies for this site and try again.',
  },
  502: APPLICATION_ERROR,
  503: APPLICATION_ERROR,
  505: { title: 'HTTP version not supported', text: 'Use HTTP/1.1.' },
};

export function pageForRejection({ status, reason }: Rejection): ErrorPage {
  const { title, text } = REFUSALS[status];
  return { title, text: `This request was refused: ${reason}. ${text}` };
}

export function pageForCode(code: HCode): ErrorPage {
  return PAGES[code] ?? APPLICATION_ERROR;
}

/** Renders unstyled HTML, as on Heroku. Pages contain no request data, so no escaping is needed. */
export function errorPageHtml(page: ErrorPage): string {
  return `<!DOCTYPE html>
<html lang="en">
  <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <title>${page.title}</title>
  </head>
  <body>
    <h1>${page.title}</h1>
    <p>${page.text}</p>
  </body>
</html>
`;
}
