/** A request with this header gets `http://` links in its response, also over TLS. */
export const PLAIN_LINKS_HEADER = 'kith-plain-links';
