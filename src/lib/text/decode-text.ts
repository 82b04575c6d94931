/**
 * Decodes a text file as UTF-8, or as its byte order mark says, and drops the mark. PowerShell writes UTF-16
 * (`echo "web: node server.js" > Procfile`). Bytes from a legacy code page become U+FFFD: see `isGarbled`.
 */
export { legacyHookDecode as decodeText } from '@exodus/bytes/encoding-lite.js';
