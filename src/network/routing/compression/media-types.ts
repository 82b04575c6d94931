const TEXT = /^text\/(?!event-stream)/i;
const STRUCTURED = /^(?!application\/grpc)[\w.-]+\/(?:[\w.+-]+\+)?(?:json|xml|yaml|x-ndjson)[\t ]*(?:;|$)/i;
const PAGE_PART =
  /^(?:text\/(?:html|css|javascript)|application\/(?:(?:x-)?javascript|xhtml\+xml|wasm)|image\/(?:svg\+xml|x-icon|vnd\.microsoft\.icon)|font\/[ot]tf)[\t ]*(?:;|$)/i;

/** @param type the value of Content-Type */
export function isCompressible(type: string): boolean {
  return TEXT.test(type) || STRUCTURED.test(type) || PAGE_PART.test(type);
}

/** Whether the type is compressible, and is one that browsers load to show a page. */
export function isPagePart(type: string): boolean {
  return PAGE_PART.test(type);
}
