/** A request with this header gets `http://` links in its response, also over TLS. Agents before version 6 ignore it. */
export const PLAIN_LINKS_HEADER = 'kith-plain-links';
