import type { ErrorResource } from '../error.ts';

export type DownloadResource = {
  /** A secret: `GET /kith/downloads/ID/file` needs no token. It works once, and only at the peer that made it. */
  readonly id: string;
  readonly state: 'waiting' | 'sending' | 'sent' | 'failed';
  /** Null unless the request was refused. A broken transfer has no error. */
  readonly error: ErrorResource | null;
};

/** If the download of a backup breaks off, `GET /kith/downloads/ID` has the cause under this header's id. */
export const DOWNLOAD_HEADER = 'kith-download';
